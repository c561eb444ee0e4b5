"""Multipart uploads under gates, in both SimulatedS3 and the S3 endpoint: a rival's write, and a conflict."""

from tests.program import FIND_ONLY
from tests.s3_endpoint.endpoint_case import EndpointCase

# With `overtaken`, a put writes to its key while its upload is open. After a 409 it begins a new upload, unless it `retries`.
NODE = """
const {serve} = require('causalcheck/api');
const {SimulatedS3} = require('causalcheck/simulation');
const word = process.argv[2];
serve(() => {
  const s3 = new SimulatedS3();
  const ask = async (method, path, body, headers) => {
    const response = await s3.fetch(`${s3.endpoint}/bucket/${path}`, {method, body, headers});
    return {status: response.status, text: await response.text(), etag: response.headers.get('etag')};
  };
  async function put(key, value) {
    const upload = `${key}?uploadId=${/<UploadId>(.*?)</.exec((await ask('POST', `${key}?uploads`)).text)[1]}`;
    const {etag} = await ask('PUT', `${upload}&partNumber=1`, value);
    if (word === 'overtaken') await ask('PUT', key, 'rival');
    const complete = () => ask('POST', upload, `<U><Part><PartNumber>1</PartNumber><ETag>${etag}</ETag></Part></U>`, key === 'new' ? {'if-none-match': '*'} : {});
    if ((await complete()).status === 409) await (word === 'retries' ? complete() : put(key, value));
  }
  return {contract: {keys: ['plain']}, put, get: (key) => ask('GET', key).then(({status, text}) => (status === 200 ? text : null))};
}, {simulate: true, disposable: true});
"""
PYTHON = """
import http.client, re, sys
from causalcheck.api import serve
from causalcheck.simulation import SimulatedS3
class Store:
    def __init__(self, ask): self.ask = ask
    async def put(self, key, value):
        upload = f"{key}?uploadId=" + re.search("<UploadId>(.*?)<", (await self.ask("POST", f"{key}?uploads"))[2].decode())[1]
        etag = (await self.ask("PUT", f"{upload}&partNumber=1", value))[1]["etag"]
        if "overtaken" in sys.argv: await self.ask("PUT", key, "rival")
        complete = lambda: self.ask("POST", upload, f"<U><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></U>", {"if-none-match": "*"} if key == "new" else {})
        if (await complete())[0] == 409: await (complete() if "retries" in sys.argv else self.put(key, value))
    async def get(self, key):
        status, _, body = await self.ask("GET", key)
        return body.decode() if status == 200 else None
def simulated(env):
    s3 = SimulatedS3()
    async def ask(method, path, body="", headers={}):
        response = await s3.request(method, f"{s3.endpoint}/bucket/{path}", headers, body.encode())
        return response.status, response.headers, response.body
    return ask
def real(env):
    async def ask(method, path, body="", headers={}):
        connection = http.client.HTTPConnection(env.s3.endpoint.removeprefix("http://"))
        connection.request(method, f"/{env.s3.bucket}/{path}", body.encode(), headers)
        response = connection.getresponse()
        return response.status, response.headers, response.read()
    return ask
IS_REAL = "endpoint" in sys.argv
def make(env):
    store = Store(real(env) if IS_REAL else simulated(env))
    return {"put": store.put, "get": store.get, "contract": {"keys": ["plain"]}}
serve(make, s3=IS_REAL, simulate=not IS_REAL, disposable=True)
"""
CONFLICT = [{"invoke": "put", "args": ["new", "v1"], "hold": {"write": 2}, "faults": [{"inject": "conflict"}]}, {"invoke": "get", "args": ["new"]}]


class Uploads(EndpointCase):
    def check(self, command: str) -> None:
        fuzz = f"--seed 1 --events 8 --clients 1 --jobs 1 --vary keys --faults none {FIND_ONLY}"
        self.result(f"fuzz 'exec:{command} overtaken' {fuzz} --runs 200", 1)
        self.result(f"fuzz 'exec:{command}' {fuzz} --runs 10")
        self.assertRegex(self.replay(f"{command} retries", CONFLICT, 1), "(?s)-> 409.*-> 404")
        self.assertIn("-> 409", self.replay(command, CONFLICT))

    def test_node(self) -> None:
        self.install_node_library()
        self.write("store.js", NODE)
        self.check("node store.js")

    def test_python(self) -> None:
        self.write("store.py", PYTHON)
        self.check("python3 store.py")

    def test_endpoint(self) -> None:
        self.write("store.py", PYTHON)
        self.check("python3 store.py endpoint")
