"""TensorStore's key-value store OCDBT, over the S3 endpoint. scripts/s3-libraries runs it.

Version 0.1.65 checks its manifest and then writes it without a condition, so two writers race. Version 0.1.82 holds without faults, but
may apply a write twice after a lost response. bench/bugs/tensorstore_s3.py shows both without CausalCheck.
"""

import tensorstore

from causalcheck.api import serve


def make(env):
    bucket = {"driver": "s3", "bucket": env.s3.bucket, "endpoint": env.s3.endpoint, "aws_region": env.s3.region}
    store = tensorstore.KvStore.open({"driver": "ocdbt", "base": bucket}).result()

    def get(key):
        found = store.read(key).result()
        return found.value.decode() if found.state == "value" else None

    return {"put": lambda key, value: store.write(key, value).result(), "delete": lambda key: store.write(key, None).result(), "get": get,
            "contract": {"consistency": "linearizable", "keys": ["plain"]}}


serve(make, s3=True)
