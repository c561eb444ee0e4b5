"""Servers as people run them: TLS with a private authority, users, databases, and throttling.

Every server is started here and listens on loopback, or inside a network namespace without a route out.
"""

import glob
import http.client
import json
import os
import shutil
import socket
import ssl
import subprocess
import threading
from base64 import b64encode
from typing import Any

from tests.adapters.mock_s3 import KEYS, Answer, Handler, MockS3, MockServer, error
from tests.program import ProgramTest, free_port

SHORT = "--seed 1 --runs 3 --events 40"
FAULTS = "--seed 1 --runs 8 --events 40 --faults reset,drop-answer"
# The server's certificate names hosts and no address, so 127.0.0.1 is a wrong name for it.
CERTIFICATES = """
make() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
  -keyout "$name.key" -out "$name.pem" "$@"; }
leaf() { make "$1" -subj "$2" -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -addext "subjectAltName=$3"; }
make ca -subj /CN=ca
make other -subj /CN=other
leaf server /O=server DNS:localhost,DNS:s3.localhost,DNS:team.s3.localhost
leaf numeric /O=server IP:127.0.0.1
leaf client /O=client DNS:client
leaf named /CN=app DNS:client
"""
CLIENT = "cert=client.pem&key=client.key"


class RemoteTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        foreign = ("PG", "REDISCLI_", "ETCD", "SSL_CERT_")
        self.env = {name: value for name, value in self.env.items() if not name.startswith(foreign)}
        self.needs(shutil.which("openssl"), "openssl")
        self.sh(CERTIFICATES)
        self.port = free_port()

    def holds(self, backend: str, flags: str = SHORT, **env: str) -> None:
        said = self.sh(f"causalcheck fuzz '{backend}' {flags}", **env)
        self.assertNotIn("clear text", said)
        self.assertNotIn("hunter2", said)

    def refused(self, backend: str, *phrases: str, code: int = 4, **env: str) -> None:
        said = self.sh(f"causalcheck fuzz '{backend}' {SHORT}", code, **env)
        for phrase in phrases:
            self.assertIn(phrase, said)
        self.assertNotIn("hunter2", said)

    def refuses_certificates(self, backend: str, wrong_name: str) -> None:
        """Both end in ? or &. The first names the server rightly."""
        self.refused(backend + "tls=on", "certificate was refused", "ca=FILE")
        self.refused(backend + "ca=other.pem", "certificate was refused", "an authority in other.pem")
        self.refused(wrong_name + "ca=ca.pem", "certificate was refused", "must name the host")

    def serve(self, command: str, ready: str) -> None:
        self.needs(shutil.which(command.split()[0]), command.split()[0])
        before = self.read("said").count(ready)
        self.start(command)
        self.wait_until(lambda: self.read("said").count(ready) > before)


class Settings(RemoteTest):
    def test_mistakes_are_refused_before_any_connection(self) -> None:
        self.sh("openssl pkey -in client.key -aes128 -passout pass:word -out locked.key")
        at = f"127.0.0.1:{self.port}"
        for backend, phrase in {
            f"rediss://{at}?ca=missing.pem": "cannot read missing.pem as certificate authorities",
            f"etcd://{at}?ca=ca.key": "cannot read ca.key as certificate authorities",
            f"etcd://{at}?ca=ca.pem&cert=client.pem&key=other.key": "cannot read other.key as the unencrypted key=",
            f"etcd://{at}?ca=ca.pem&cert=client.pem&key=locked.key": "cannot read locked.key as the unencrypted key=",
            f"etcd://{at}?key=client.key": "key= needs cert=",
            f"etcd://{at}?ca=": "ca= has no value",
            f"etcd://https://{at}": "add ?tls=on",
            f"etcd://app@{at}": "ETCDCTL_PASSWORD",
            f"etcd://app:hunter2@{at}": "ETCDCTL_PASSWORD",
            f"s3://{at}/team?tls=off&ca=ca.pem": "leave out tls=off",
            f"s3://{at}/team?style=virtual": "has no name",
            f"rediss://{at}?tls=off": "rediss:// means tls=on",
            f"redis://{at}/first": "'first' is not a database number",
            f"valkey://hunter2@{at}": "REDISCLI_AUTH",
            f"postgresql://app:hunter2@{at}": "PGPASSWORD",
            "redis?tls=on": "give the address",
            "postgres?sslmode=require": "give its address",
        }.items():
            with self.subTest(backend):
                self.refused(backend, phrase, code=3)


class Proxy(RemoteTest):
    def test_every_address_of_a_name_is_tried(self) -> None:
        try:
            server = self.enterContext(socket.create_server(("::1", 0), family=socket.AF_INET6))
        except OSError:
            self.skipTest("there is no IPv6 loopback")
        server.settimeout(60)
        self.start(f"causalcheck proxy --listen {self.port} --to store.localhost:{server.getsockname()[1]}")
        self.wait_until(lambda: str(self.port) in self.read("said"))
        with socket.create_connection(("127.0.0.1", self.port)) as client:
            client.sendall(b"x")
            with server.accept()[0] as accepted:
                self.assertEqual(accepted.recv(1), b"x")


class Redis(RemoteTest):
    def redis(self, port: int, more: str, certificate: str = "server") -> None:
        self.serve(f"redis-server --bind 127.0.0.1 --save '' --port 0 --tls-port {port} --tls-ca-cert-file ca.pem "
                   f"--tls-cert-file {certificate}.pem --tls-key-file {certificate}.key {more}", "Ready to accept")

    def test_tls_user_and_database(self) -> None:
        self.redis(self.port, "--tls-auth-clients no --user default off "
                              "--user app on '>hunter2' '~causalcheck:*' +@all -select '+select|3'")
        self.env["REDISCLI_AUTH"] = "hunter2"
        backend = f"rediss://app@localhost:{self.port}/3?ca=ca.pem"
        self.holds(backend)
        self.holds(backend + "&keeps=latest", FAULTS)
        self.holds(f"valkeys://app@localhost:{self.port}/3", SSL_CERT_FILE="ca.pem")
        cli = f"redis-cli -h 127.0.0.1 -p {self.port} --tls --cacert ca.pem --user app"
        self.assertIn("cmdstat_select:calls=", self.sh(f"{cli} info commandstats"))
        self.refused(backend.replace("/3", "/4"), "cannot select database 4")
        self.refused(backend, "REDISCLI_AUTH: WRONGPASS", REDISCLI_AUTH="hunter2b")
        self.refused(f"redis://app@localhost:{self.port}", "add tls=on")
        self.refuses_certificates(f"redis://app@localhost:{self.port}?", f"redis://app@127.0.0.1:{self.port}?")

    def test_client_certificate_and_numeric_name(self) -> None:
        self.redis(self.port, "", "numeric")
        self.holds(f"rediss://127.0.0.1:{self.port}?ca=ca.pem&{CLIENT}")
        self.refused(f"rediss://127.0.0.1:{self.port}?ca=ca.pem", "client certificate")
        self.refused(f"rediss://localhost:{self.port}?ca=ca.pem&{CLIENT}", "certificate was refused (hostname mismatch)")

    def test_a_cluster_is_named_with_the_node_to_use(self) -> None:
        ports, buses = (self.port, free_port()), (free_port(), free_port())
        for port, bus in zip(ports, buses, strict=True):
            self.serve(f"redis-server --bind 127.0.0.1 --save '' --port {port} --cluster-enabled yes "
                       f"--cluster-port {bus} --cluster-config-file {port}.conf", "Ready to accept")
        self.sh(f"redis-cli -p {ports[0]} cluster addslotsrange 0 16383")
        self.sh(f"redis-cli -p {ports[1]} cluster meet 127.0.0.1 {ports[0]} {buses[0]}")
        self.wait_until(lambda: all("state:ok" in self.sh(f"redis-cli -p {port} cluster info") for port in ports))
        self.refused(f"redis://127.0.0.1:{ports[1]}", "Redis Cluster", f"which 127.0.0.1:{ports[0]} serves")
        self.holds(f"redis://127.0.0.1:{ports[0]}")


class ThrottlingGateway(MockServer):
    """Answers every seventh request with 429, and has passed on every second of those."""

    def __init__(self, port: int) -> None:
        self.etcd = http.client.HTTPConnection("127.0.0.1", port)
        self.requests = 0
        super().__init__()

    def answer(self, request: Handler, body: bytes) -> Answer:
        self.requests += 1
        if self.requests % 14 == 1:
            return 429, b'{"message":"etcdserver: too many requests","code":8}', {}
        self.etcd.request(request.command, request.path, body)
        response = self.etcd.getresponse()
        content = response.read()
        return (429, b"slow down", {}) if self.requests % 14 == 8 else (response.status, content, {})


class Etcd(RemoteTest):
    def etcd(self, scheme: str, more: str = "") -> None:
        url, peer = f"{scheme}://127.0.0.1:{self.port}", f"http://127.0.0.1:{free_port()}"
        self.serve(f"etcd --data-dir data --unsafe-no-fsync --heartbeat-interval 20 --election-timeout 100 "
                   f"--listen-client-urls {url} --advertise-client-urls {url} --listen-peer-urls {peer} "
                   f"--initial-advertise-peer-urls {peer} --initial-cluster default={peer} {more}",
                   "client requests on")

    def add_users(self) -> None:
        tls = ssl.create_default_context(cafile=self.folder / "ca.pem")
        tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        tls.load_cert_chain(self.folder / "client.pem", self.folder / "client.key")
        etcd = http.client.HTTPSConnection("localhost", self.port, context=tls)
        self.addCleanup(etcd.close)
        ours = {"key": b64encode(b"causalcheck/").decode(), "range_end": b64encode(b"causalcheck0").decode()}
        steps: list[tuple[str, dict[str, Any]]] = [
            *(("user/add", {"name": name, "password": "hunter2"}) for name in ("root", "app", "guest")),
            *(("role/add", {"name": name}) for name in ("root", "app")),
            ("role/grant", {"name": "app", "perm": {"permType": "READWRITE", **ours}}),
            *(("user/grant", {"user": name, "role": name}) for name in ("root", "app")),
            ("enable", {})]
        for path, body in steps:
            etcd.request("POST", "/v3/auth/" + path, json.dumps(body))
            response = etcd.getresponse()
            content = response.read()
            self.assertEqual(response.status, 200, content)

    def test_tls_users_and_client_certificates(self) -> None:
        self.sh("openssl pkey -in other.key -pubout -out token.pub; openssl ec -in other.key -out token.key")
        self.etcd("https", "--cert-file server.pem --key-file server.key --trusted-ca-file ca.pem --client-cert-auth "
                           "--bcrypt-cost 4 --auth-token jwt,pub-key=token.pub,priv-key=token.key,sign-method=ES256,ttl=3s")
        at = f"localhost:{self.port}"
        self.holds(f"etcd://{at}?ca=ca.pem&{CLIENT}")
        self.refused(f"etcd://{at}?ca=ca.pem", "client certificate")
        self.refused(f"etcd://{at}", "tls=on")
        self.refuses_certificates(f"etcd://{at}?{CLIENT}&", f"etcd://127.0.0.1:{self.port}?{CLIENT}&")
        self.add_users()
        self.env["ETCDCTL_PASSWORD"] = "hunter2"
        backend = f"etcd://app@{at}?ca=ca.pem&{CLIENT}"
        self.holds(backend + "&keeps=latest", FAULTS)
        self.holds(backend, "--seed 1 --time 4s --events 40")  # longer than a token lasts
        self.refused(backend, "the user app cannot log in", "ETCDCTL_PASSWORD", ETCDCTL_PASSWORD="hunter2b")
        self.refused(backend.replace("app@", ""), "etcd://USER@")
        self.refused(backend.replace("app@", "guest@"), "permission denied", "prefix causalcheck/")
        self.refused(backend.replace("client.", "named."), "CommonName")

    def test_throttled_requests_are_sent_again(self) -> None:
        self.etcd("http")
        gateway = ThrottlingGateway(self.port)
        self.addCleanup(gateway.etcd.close)
        self.addCleanup(gateway.stop)
        for keeps in "log", "latest":
            self.holds(f"etcd://127.0.0.1:{gateway.server_port}?keeps={keeps}", SHORT + " --max-error-rate 0")
        self.refused(f"etcd://127.0.0.1:{self.port}?ca=ca.pem", "TLS handshake failed")


class S3(RemoteTest):
    def s3(self, has_tls: bool = True) -> MockS3:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.folder / "server.pem", self.folder / "server.key")
        store = MockS3(tls if has_tls else None)
        self.addCleanup(store.stop)
        self.port = store.server_port
        self.env |= KEYS
        return store

    def test_tls_in_both_styles(self) -> None:
        store = self.s3()
        bucket = f"s3://s3.localhost:{self.port}/team"
        self.refuses_certificates(bucket + "?", f"s3://127.0.0.1:{self.port}/team?")
        self.refused(f"s3://localhost:{self.port}/team?style=virtual&ca=ca.pem", "certificate was refused", "team.localhost")
        self.refused(bucket, "add tls=on")
        self.assertEqual(store.requests, 0)
        for style, keeps in ("path", "latest"), ("virtual", "log"):
            store.styles.clear()
            self.holds(f"{bucket}?ca=ca.pem&style={style}&keeps={keeps}", FAULTS)
            self.assertEqual(store.styles, {style})
        self.holds(bucket + "?tls=on", AWS_CA_BUNDLE="ca.pem")
        self.assertEqual(store.objects, {})

    def test_a_failure_over_tls_is_found_and_replays(self) -> None:
        self.s3().loses_writes = True
        backend = f"s3://s3.localhost:{self.port}/team?ca={self.folder}/ca.pem&style=virtual"
        self.sh(f"causalcheck fuzz '{backend}' --seed 1 --runs 50 --shrink-time 0 --out out", 1)
        self.sh("causalcheck replay out/s3*/ --times 30", 1)
        self.assertEqual(self.sh("grep -rl hunter2 out || true"), "")

    def test_corpus(self) -> None:
        store = self.s3()
        fuzz = "fuzz planted:stale-follower --seed 1 --runs 20 --shrink-time 0"
        for style in "path", "virtual":
            corpus = f"s3://s3.localhost:{self.port}/team/{style}?style={style}&ca={self.folder}/"
            self.result(f"{fuzz} --corpus '{corpus}ca.pem'", 1)
            self.assertTrue(any(key.startswith(style + "/") for key in store.objects))
            saved = self.result(f"{fuzz} --corpus '{corpus}ca.pem' --out elsewhere", 1)["corpus"]
            self.assertIn("fails still", [one["outcome"] for one in saved])
        self.assertIn("certificate was refused", self.sh(f"causalcheck {fuzz} --corpus '{corpus}other.pem'", 3))

    def test_throttled_requests_are_sent_again(self) -> None:
        store = self.s3(has_tls=False)
        store.throttles_every = 17
        for store.applies_throttled in True, False:
            self.holds(f"s3://127.0.0.1:{self.port}/team", SHORT + " --max-error-rate 0")

    def test_retry_after_is_obeyed(self) -> None:
        store = self.s3(has_tls=False)
        store.throttles_every = 10**9
        store.throttle = error(429, "Busy", **{"Retry-After": "1"})
        self.holds(f"s3://127.0.0.1:{self.port}/team")
        self.assertEqual(store.served[0][:3], store.throttled[0][:3])
        self.assertGreaterEqual(store.served[0][3] - store.throttled[0][3], 1)

    def test_a_throttled_overwrite_is_not_sent_again(self) -> None:
        store = self.s3(has_tls=False)
        store.throttles_every = 11
        store.applies_throttled = True
        self.holds(f"s3://127.0.0.1:{self.port}/team?keeps=latest", "--seed 1 --runs 5 --events 40 --max-error-rate 0.9")
        overwrites = {one[:3] for one in store.throttled if one[0] == "PUT" and "probe" not in one[1]}
        self.assertTrue(overwrites)
        self.assertFalse(overwrites & {one[:3] for one in store.served})


class Postgres(RemoteTest):
    def postgres(self) -> None:
        programs = sorted(glob.glob("/usr/lib/postgresql/*/bin/initdb"))
        self.needs(programs, "postgresql")
        run = ("runuser -u postgres -- " if os.geteuid() == 0 else "") + os.path.dirname(programs[-1])
        self.sh("mkdir db; cp ca.pem server.pem server.key db; echo hunter2 >db/word; chmod 755 .")
        if os.geteuid() == 0:
            self.sh("chown -R postgres db")
        self.sh(f"{run}/initdb -D db/data -U app --pwfile db/word -A scram-sha-256 --no-sync --no-locale")
        self.write("db/data/pg_hba.conf", "hostssl template1 app 127.0.0.1/32 cert\n"
                                          "hostssl all app 127.0.0.1/32 scram-sha-256\n")
        options = (f"-c listen_addresses=127.0.0.1 -c port={self.port} -c unix_socket_directories= -c fsync=off -c ssl=on "
                   "-c ssl_cert_file=../server.pem -c ssl_key_file=../server.key -c ssl_ca_file=../ca.pem")
        self.sh(f"{run}/pg_ctl -D db/data -l db/log -w start -o '{options}'")
        self.addCleanup(self.sh, f"{run}/pg_ctl -D db/data -m immediate stop")

    def test_tls_and_a_password_file_under_faults(self) -> None:
        self.postgres()
        self.sh(f"echo localhost:{self.port}:postgres:app:hunter2 >pgpass; chmod 600 pgpass")
        self.env |= {"PGPASSFILE": "pgpass", "HOME": str(self.folder)}
        server = f"postgresql://app@localhost:{self.port}"
        checked = "sslmode=verify-full&sslrootcert=ca.pem"
        backend = f"{server}/postgres?{checked}"
        self.holds(backend + "&channel_binding=require", FAULTS)
        self.holds(f"{server}/template1?{checked}&sslcert=named.pem&sslkey=named.key")
        self.refused(backend.replace("ca.pem", "other.pem"), "certificate verify failed")
        self.refused(backend.replace("ca.pem", "missing.pem"), '"missing.pem" does not exist')
        self.refused(backend.replace("localhost", "127.0.0.1"), "does not match host name", PGPASSWORD="hunter2")
        self.refused(f"{server}/postgres?sslmode=disable", "no encryption")
        self.refused(backend, "password authentication failed", PGPASSWORD="hunter2b")
        self.assertEqual(self.read("db/log").count("FATAL:  password authentication failed"), 1)

    def test_the_first_connection_is_tried_again(self) -> None:
        def fields(state: bytes, text: bytes) -> bytes:
            body = b"SFATAL\0VFATAL\0C" + state + b"\0M" + text + b"\0Fa.c\0L1\0Rroutine\0\0"
            return b"E" + (len(body) + 4).to_bytes(4, "big") + body

        def serve(listener: socket.socket) -> None:
            for answer in b"", fields(b"57P03", b"starting up"), fields(b"3D000", b"the third answer"):
                with listener.accept()[0] as client:
                    client.recv(4096)
                    client.sendall(answer)

        listener = self.enterContext(socket.create_server(("127.0.0.1", self.port)))
        threading.Thread(target=serve, args=(listener,), daemon=True).start()
        self.refused(f"postgres://app@127.0.0.1:{self.port}?sslmode=disable", "the third answer\n", PGGSSENCMODE="disable")


# Runs a command in a new network namespace, where 192.0.2.1 is a second address of the loopback device. A server on
# port 5432 asks for a password as PostgreSQL does.
IN_NAMESPACE = r"""
import fcntl, socket, struct, subprocess, sys, threading
control = socket.socket()
fcntl.ioctl(control, 0x8914, struct.pack("16sH22x", b"lo", 1))  # SIOCSIFFLAGS: up
fcntl.ioctl(control, 0x8916, struct.pack("16sH2x4s16x", b"lo:1", socket.AF_INET, socket.inet_aton("192.0.2.1")))
def serve(listener):
    while True:
        with listener.accept()[0] as client:
            for answer in b"R\0\0\0\10\0\0\0\3", b"E\0\0\0\27SFATAL\0C28P01\0Mno\0\0":
                client.recv(4096)
                client.sendall(answer)
for host in "192.0.2.1", "127.0.0.1":
    threading.Thread(target=serve, args=(socket.create_server((host, 5432)),), daemon=True).start()
sys.exit(subprocess.call(sys.argv[1:]))
"""


class ClearText(RemoteTest):
    def test_credentials_beyond_loopback_are_warned_of(self) -> None:
        if subprocess.run(["unshare", "-Urn", "true"], capture_output=True).returncode != 0:
            self.skipTest("network namespaces are forbidden here")
        self.write("inside.py", IN_NAMESPACE)
        secrets = KEYS | {name: "hunter2" for name in ("REDISCLI_AUTH", "ETCDCTL_PASSWORD", "PGPASSWORD")}

        def warnings(arguments: str, env: dict[str, str], code: int = 4) -> int:
            said = self.sh(f"unshare -Urn python3 inside.py causalcheck fuzz {arguments} --runs 1", code, **env)
            self.assertNotIn("hunter2", said)
            return said.count("in clear text")

        secrets["PGGSSENCMODE"] = "disable"
        for form in "redis://{}:1", "etcd://app@{}:1", "s3://{}:1/team", "postgres://app@{}?sslmode=disable":
            self.assertEqual(warnings(form.format("192.0.2.1"), secrets), 1, form)
            self.assertEqual(warnings(form.format("127.0.0.1"), secrets), 0, form)
        self.assertEqual(warnings("memory --corpus s3://192.0.2.1:1/team", secrets, 3), 1)
        for quiet in ("rediss://192.0.2.1:1?ca=ca.pem", "etcd://app@192.0.2.1:1?ca=ca.pem", "s3://192.0.2.1:443/team",
                      "s3://192.0.2.1:1/team?sign=no", "etcd://192.0.2.1:1", "'redis://[::1]:1'", "redis://127.1.2.3:1",
                      "s3://s3.localhost:1/team"):
            self.assertEqual(warnings(quiet, secrets), 0, quiet)
        self.assertEqual(warnings("redis://192.0.2.1:1", {}), 0)
