"""Nothing of the user's reaches a client of the S3 endpoint, and no client reaches the user's bucket, for which a second endpoint stands."""

import select
import socket
import urllib.request

from tests.program import WITHOUT_SECCOMP
from tests.s3_endpoint.endpoint_case import PROBE, EndpointCase


class Guard(EndpointCase):
    def fuzz(self, words, code, flags="", sandbox="", **env):
        return self.sh(f"{sandbox} causalcheck fuzz 'exec:{PROBE} {words}' --seed 1 --runs 3 --events 4 --jobs 1 {flags}", code, **env)

    def test_credentials_profiles_and_proxies_are_withheld(self):
        names = "AWS_PROFILE AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN AWS_SHARED_CREDENTIALS_FILE AWS_ENDPOINT_URL_S3 http_proxy"
        for words, flags in ("", ""), ("flag", "--s3"):
            self.fuzz(f"environment {words}", 0, flags, OTHER="the user's own", **dict.fromkeys(names.split(), "the user's own"))
        for variables in self.facts():
            self.assertEqual([name for name, value in variables.items() if value == "the user's own"], ["OTHER"])
            self.assertEqual((variables["AWS_EC2_METADATA_DISABLED"], variables["AWS_CONFIG_FILE"]), ("true", "/dev/null"))

    def test_a_table_that_sends_no_request_gets_no_write(self):
        self.assertIn("has sent no request to the S3 endpoint", self.fuzz("memory", 4))
        self.assertEqual(self.facts(), [])

    def test_another_endpoint_is_not_reached_even_while_the_store_is_made(self):
        url = self.plain_endpoint()
        for words in "", "creates":
            said = self.fuzz(words, 4, OTHER_ENDPOINT=url, BUCKET="users")
            self.assertIn(f"a connection to 127.0.0.1 port {url.rpartition(':')[2]} was refused", said)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}/users?list-type=2") as listing:
            self.assertIn(b"<KeyCount>0<", listing.read())

    def test_a_child_with_its_own_environment_reaches_nothing_by_tcp_or_udp(self):
        tcp = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        udp = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        udp.bind(tcp.getsockname())
        port = str(tcp.getsockname()[1])
        self.assertIn(f"a connection to 127.0.0.1 port {port} was refused", self.fuzz("strays", 0, STRAY_PORT=port))
        self.assertEqual({" ".join(one["refused"]) for one in self.facts()}, {"connect connect-udp sendto sendmsg"})
        self.assertEqual(select.select([tcp, udp], [], [], 0)[0], [])
        self.assertIn("the clients are not kept from other hosts", self.fuzz("strays", 0, sandbox=WITHOUT_SECCOMP, STRAY_PORT=port))
        self.assertEqual(select.select([tcp, udp], [], [], 0)[0], [tcp, udp])

    def test_without_the_guard_the_first_read_has_to_reach_the_endpoint(self):
        self.fuzz("caches memory", 0, "--clients 1 --faults none")
        self.write("facts", "")
        self.assertIn("has sent no request to the S3 endpoint", self.fuzz("caches memory", 4, "--clients 1", WITHOUT_SECCOMP))
        self.assertEqual(self.facts(), [])

    def test_a_table_of_operations_may_open_without_a_request(self):
        self.fuzz("operations", 0)
        self.assertIn("has to send one request", self.fuzz("operations", 4, sandbox=WITHOUT_SECCOMP))
        self.fuzz("operations caches", 0, sandbox=WITHOUT_SECCOMP)

    def test_its_operations_have_to_send_some(self):
        said = self.sh(f"causalcheck fuzz 'exec:{PROBE} memory operations' --seed 1 --runs 3 --events 20 --jobs 1 --clients 1 --faults none", 4)
        self.assertIn("has sent no request to the S3 endpoint in its first calls", said)

    def test_a_misspelt_verb_is_named(self):
        self.assertIn("gett", self.fuzz("misspelt", 4))

    def test_the_flag_needs_a_table(self):
        self.assertIn("--s3: it needs an adapter with a table", self.sh("causalcheck fuzz memory --s3", 3))
