"""Tests delta-rs over S3: python3 -m pytest delta_test.py. It needs the packages deltalake and pyarrow."""

from collections.abc import Callable

import pyarrow
from deltalake import DeltaTable
from deltalake.exceptions import CommitFailedError

from causalcheck.testing import Environment, Rejected, store_test

SCHEMA = pyarrow.schema([("key", pyarrow.string()), ("value", pyarrow.string())])


def connect(url: str) -> dict[str, object]:
    table = DeltaTable(url)

    def commit(change: Callable[[], object]) -> None:
        table.update_incremental()
        try:
            change()
        except CommitFailedError as error:
            if "concurrent" in str(error).lower():
                raise Rejected("a rival has committed first") from error
            raise

    def put(key: str, value: str) -> None:
        row = pyarrow.table([[key], [value]], schema=SCHEMA)
        commit(lambda: table.merge(row, "old.key = new.key", "new", "old").when_matched_update_all().when_not_matched_insert_all().execute())

    def get(key: str) -> object:
        table.update_incremental()
        values = [row["value"] for row in table.to_pyarrow_table().to_pylist() if row["key"] == key]
        return values if len(values) > 1 else next(iter(values), None)  # a key that has two rows is a wrong result

    return {"put": put, "get": get, "delete": lambda key: commit(lambda: table.delete(f"key = '{key}'")),
            "maintain": {"compact": lambda: commit(table.optimize.compact), "checkpoint": lambda: commit(table.create_checkpoint),
                         "vacuum": lambda: commit(lambda: table.vacuum(dry_run=False, full=True))}}


# Under the default fault drop-answer, delta-rs takes its own commit for that of a rival, and reports a conflict although it wrote.
@store_test(s3=True, faults="restart-client")
def test_delta(env: Environment) -> dict[str, object]:
    url = f"s3://{env.s3.bucket}/table"  # delta-rs finds the endpoint and the keys in the AWS_* variables
    DeltaTable.create(url, SCHEMA, mode="ignore")
    return {**connect(url), "contract": {"consistency": "linearizable", "keys": ["plain"]}}
