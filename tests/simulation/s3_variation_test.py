"""What SimulatedS3 draws for each run: a library that overlooks one liberty of S3 breaks, and its control holds."""

from tests.simulation.simulation_case import SimulationCase

SHORT = "--jobs 1 --vary none --topics 5 --events 24 --small-first no --confirm-time 0"

NODE = """
const {simulate, SimulatedS3} = require('causalcheck/simulation');
const bug = process.argv[2];
const all = (name, text) => [...text.matchAll(new RegExp(`<${name}>(.*?)<`, 'g'))].map((found) => found[1]);
simulate(() => {
  const s3 = new SimulatedS3({minPartSize: 0, pageSize: process.argv[3] && Number(process.argv[3])});
  const ask = async (method, path, body) => {
    const response = await s3.fetch(`${s3.endpoint}/bucket/${path}`, {method, body}), text = await response.text();
    if (response.status >= 409 || (text.includes('<Code>SlowDown') && bug !== 'status')) throw new Error(text);
    return {text, etag: response.headers.get('etag'), ok: response.ok};
  };
  return {
    async put(key, value) {
      const upload = `${key}?uploadId=${all('UploadId', (await ask('POST', `${key}?uploads`)).text)}`;
      let parts = '';
      for (const [i, part] of [value.slice(0, 9), value.slice(9)].entries()) {
        parts += `<Part><PartNumber>${i + 1}</PartNumber><ETag>${(await ask('PUT', `${upload}&partNumber=${i + 1}`, part)).etag}</ETag></Part>`;
      }
      await ask('POST', upload, parts);
    },
    get: (key) => ask('GET', key).then(({ok, text}) => (ok ? text : null)),
    delete: async (key) => void await ask('DELETE', key),
    async list() {
      const keys = [];
      for (let next = ''; ;) {
        const {text} = await ask('GET', bug === 'marker' ? `?marker=${next}` : `?list-type=2&continuation-token=${next}`);
        keys.push(...all('Key', text));
        [next] = all(bug === 'marker' ? 'NextMarker' : 'NextContinuationToken', text);
        if (!next || bug === 'page' || (bug === 'empty' && !text.includes('<Key>'))) return keys;
        if (bug !== 'escape') next = encodeURIComponent(next);
      }
    },
  };
});
"""
PYTHON = """
import re, sys
from urllib.parse import quote
from causalcheck.simulation import SimulatedS3, simulate
BUG = sys.argv[1]
def found(name, text): return re.findall(f"<{name}>(.*?)<", text)
class Store:
    def __init__(self): self.s3 = SimulatedS3(min_part_size=0, page_size=int(sys.argv[2]) if sys.argv[2:] else None)
    async def ask(self, method, path, body=""):
        response = await self.s3.request(method, f"{self.s3.endpoint}/bucket/{path}", body=body.encode())
        if response.status >= 409 or (b"<Code>SlowDown" in response.body and BUG != "status"): raise OSError(response.body)
        return response
    async def put(self, key, value):
        upload = f"{key}?uploadId=" + found("UploadId", (await self.ask("POST", f"{key}?uploads")).body.decode())[0]
        parts = ""
        for number, part in enumerate((value[:9], value[9:]), 1):
            etag = (await self.ask("PUT", f"{upload}&partNumber={number}", part)).headers["etag"]
            parts += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
        await self.ask("POST", upload, parts)
    async def get(self, key):
        response = await self.ask("GET", key)
        return response.body if response.status == 200 else None
    async def delete(self, key): await self.ask("DELETE", key)
    async def list(self, prefix):
        keys, following = [], ""
        while True:
            query = f"?marker={following}" if BUG == "marker" else f"?list-type=2&continuation-token={following}"
            text = (await self.ask("GET", query)).body.decode()
            keys += found("Key", text)
            following = "".join(found("NextMarker" if BUG == "marker" else "NextContinuationToken", text))
            if not following or BUG == "page" or (BUG == "empty" and "<Key>" not in text): return keys
            if BUG != "escape": following = quote(following, safe="")
simulate(Store)
"""


class S3Variation(SimulationCase):
    def check(self, command: str) -> None:
        # Each campaign begins at the first seed that is known to break it, to save time.
        for bug, flags, remark in (("page", "--seed 4", "truncated"), ("empty", "--seed 18", "truncated"),
                                   ("marker", "--seed 8", "truncated"), ("escape", "--seed 4", "truncated"),
                                   ("status", "--seed 9 --faults throttle", "200 with an error as its body")):
            with self.subTest(bug):
                found = self.result(f"fuzz 'exec:{command} {bug}' {SHORT} --runs 300 --shrink-time 0 {flags}", 1)["violations"][0]
                self.assertIn(remark, self.read(f"{found['artifact']}/steps.txt"))
        self.assert_replays(found["artifact"], times=1)
        self.holds(f"{command} none", f"{SHORT} --runs 18")
        self.holds(f"{command} none", f"{SHORT} --runs 9 --faults throttle,late-request,drop-answer")
        self.holds(f"{command} page 1000", f"{SHORT} --runs 4")

    def test_node(self) -> None:
        self.install_node_library()
        self.write("store.js", NODE)
        self.check("node store.js")

    def test_python(self) -> None:
        self.write("store.py", PYTHON)
        self.check("python3 store.py")
