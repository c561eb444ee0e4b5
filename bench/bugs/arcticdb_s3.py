"""Shows without CausalCheck how a late request undoes an acknowledged write of ArcticDB 6.11.1, over a small S3 on loopback."""

import subprocess
import sys
from urllib.parse import urlsplit

from mock_s3 import after_effect, objects, serve

CLIENT = """
import arcticdb, pandas, sys
port, value = sys.argv[1:]
store = arcticdb.Arctic(f"s3://127.0.0.1:bucket?port={port}&region=us-east-1&access=mock&secret=mock")
library = store.get_library("rows", create_if_missing=True)
if value:
    library.write("a", pandas.DataFrame({"value": [value]}))
print(library.read("a").data["value"][0])
"""

if __name__ == "__main__":
    port = str(urlsplit(serve()).port)

    def write_and_read(value: str) -> str:
        return subprocess.check_output([sys.executable, "-c", CLIENT, port, value], text=True).strip()

    # The commit fails and is sent again. Its first try has no condition, so it can still take effect after the next write.
    first_try: dict[str, bytes] = {}
    after_effect["/vref/"] = lambda: first_try.update({path: body for path, body in objects.items() if "/vref/" in path})
    write_and_read("v1")
    print(f"after two writes, a client reads {write_and_read('v2')}")
    objects.update(first_try)
    print(f"after the late try of the first commit, a new client reads {write_and_read('')}")
