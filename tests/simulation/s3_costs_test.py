"""What both SimulatedS3 and the S3 endpoint spend: a page of a listing reads only its keys, and replaced objects are freed."""

import http.client
import json
import pathlib
import re

from tests.s3_endpoint.endpoint_case import EndpointCase

MEGABYTES = 200
# Each prints the steps for a page in a small and in a large bucket, and the megabytes that overwrites and deletes leave behind.
NODE = """
const {SimulatedS3} = require('causalcheck/simulation');
const s3 = new SimulatedS3(), ask = (method, path, body) => s3.respond({method, url: `${s3.endpoint}/${path}`, body});
const compare = Buffer.compare;
const steps = [100, 2000].map((keys) => {
  for (let i = 0; i < keys; i++) ask('PUT', `b${keys}/${i}`);
  let count = 0;
  Buffer.compare = (a, b) => (count++, compare(a, b));
  for (const query of ['list-type=2', 'versions']) ask('GET', `b${keys}?${query}&max-keys=2`);
  return count;
});
for (let i = 0; i < process.argv[2]; i++) {
  ask('PUT', `b/${i % 2 && i}`, Buffer.alloc(1e6));
  if (i % 2) ask('DELETE', `b/${i}`);
}
gc();
gc();
console.log(JSON.stringify([...steps, process.memoryUsage().arrayBuffers / 1e6]), s3 && '');
"""
PYTHON = """
import cProfile, sys, tracemalloc
from causalcheck.simulation import SimulatedS3
s3 = SimulatedS3()
def ask(method, path, body=b""): s3.respond(method, f"{s3.endpoint}/{path}", body=body)
def steps(keys):
    for i in range(keys): ask("PUT", f"b{keys}/{i}")
    with cProfile.Profile() as profile:
        for query in "list-type=2", "versions": ask("GET", f"b{keys}?{query}&max-keys=2")
    return sum(one.callcount for one in profile.getstats())
counts = [steps(100), steps(2000)]
tracemalloc.start()
for i in range(int(sys.argv[1])):
    ask("PUT", f"b/{i % 2 and i}", bytes(10**6))
    if i % 2: ask("DELETE", f"b/{i}")
print([*counts, tracemalloc.get_traced_memory()[0] / 1e6])
"""


class Costs(EndpointCase):
    def check(self, command: str) -> None:
        small, large, megabytes = json.loads(self.sh(f"{command} {MEGABYTES}"))
        self.assertLess(large, 2 * small)
        self.assertLess(megabytes, MEGABYTES / 4)

    def test_node(self) -> None:
        self.install_node_library()
        self.write("costs.js", NODE)
        self.check("node --expose-gc costs.js")

    def test_python(self) -> None:
        self.write("costs.py", PYTHON)
        self.check("python3 costs.py")

    def test_the_endpoint_frees_objects(self) -> None:
        self.env["ASAN_OPTIONS"] = "quarantine_size_mb=1"
        connection = http.client.HTTPConnection(self.plain_endpoint().removeprefix("http://"))
        self.addCleanup(connection.close)

        def megabytes() -> float:
            status = pathlib.Path(f"/proc/{self.server.pid}/status").read_text()
            return int(re.findall(r"RssAnon:\s*(\d+)", status)[0]) / 1000

        before = megabytes()
        for i in range(MEGABYTES):
            for method in ("PUT", "DELETE")[:1 + i % 2]:
                connection.request(method, f"/b/{i % 2 and i}", bytes(10**6) if method == "PUT" else None)
                connection.getresponse().read()
        self.assertLess(megabytes() - before, MEGABYTES / 4)
