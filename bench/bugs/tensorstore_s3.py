"""Shows without CausalCheck how two writers of TensorStore's OCDBT lose a write, over a small S3 on loopback.

It prints a line for each case. Version 0.1.65 fails all three, and 0.1.82 only the last.
"""

import tensorstore  # type: ignore[import]
from mock_s3 import after_effect, before_effect, serve

MANIFEST = "/manifest.ocdbt"


class Client:
    """A connection that shares no cache with the others."""

    def __init__(self, endpoint: str, bucket: str) -> None:
        base = {"driver": "s3", "bucket": bucket, "endpoint": endpoint, "aws_region": "us-east-1"}
        self.store = tensorstore.KvStore.open({"driver": "ocdbt", "base": base}, context=tensorstore.Context()).result()

    def put(self, key: str, value: str) -> None:
        self.store.write(key, value).result()

    def get(self, key: str) -> str | None:
        found = self.store.read(key).result()
        return str(found.value.decode()) if found.state == "value" else None


def creation(endpoint: str) -> None:
    first, second = Client(endpoint, "new"), Client(endpoint, "new")
    before_effect[MANIFEST] = lambda: second.put("b", "2")
    try:
        first.put("a", "1")
        second.put("b", "3")
        print("two writers create the store: all puts succeed")
    except ValueError as error:
        print(f"two writers create the store: a put FAILS with {str(error)[:51]}")


def race(endpoint: str) -> None:
    first, second = Client(endpoint, "race"), Client(endpoint, "race")
    first.put("a", "1")
    before_effect[MANIFEST] = lambda: second.put("b", "2")
    first.put("a", "3")
    value = Client(endpoint, "race").get("b")
    print(f"two writers, no fault: the acknowledged put of b is {'kept' if value == '2' else 'LOST'}")


def lost_response(endpoint: str) -> None:
    first, second = Client(endpoint, "retry"), Client(endpoint, "retry")
    seen = []

    def overwrite() -> None:
        seen.append(second.get("a"))
        second.put("a", "3")
        seen.append(second.get("a"))

    first.put("a", "1")
    after_effect[MANIFEST] = overwrite
    first.put("a", "2")
    seen.append(second.get("a"))
    print(f"a 500 after the effect: one client reads {seen}, so 2 was applied {'TWICE' if seen == ['2', '3', '2'] else 'once'}")


if __name__ == "__main__":
    address = serve()
    for show in (creation, race, lost_response):
        show(address)
