"""Shows without CausalCheck how delta-rs 1.5.0 commits one append twice, over a small S3 on loopback."""

import subprocess
import sys

from mock_s3 import after_effect, serve

# delta-rs keeps the interpreter's lock during some requests, so it cannot share a process with the server.
CLIENT = """
import deltalake, os, pyarrow, sys
url, action = sys.argv[1:]
if action == "compact":
    deltalake.DeltaTable(url).optimize.compact()
elif action == "read":
    table = deltalake.DeltaTable(url)
    print(f"version {table.version()}, with the rows {sorted(table.to_pyarrow_table()['key'].to_pylist())}", flush=True)
else:
    deltalake.write_deltalake(url, pyarrow.table({"key": [action]}), mode="append")
os._exit(0)
"""


def append_with_lost_response(bucket: str, compacts: bool) -> str:
    """Appends b to version 0 of a table that has a. Returns what the table has afterwards."""

    def client(action: str) -> str:
        return subprocess.check_output([sys.executable, "-c", CLIENT, f"s3://{bucket}/table", action], text=True).strip()

    client("a")
    after_effect["01.json"] = lambda: compacts and client("compact")
    client("b")
    return client("read")


if __name__ == "__main__":
    serve()
    print(f"one append gets a 500 after its effect: {append_with_lost_response('alone', compacts=False)}")
    print(f"the same, and a rival compacts meanwhile: {append_with_lost_response('rival', compacts=True)}")
