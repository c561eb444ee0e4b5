"""An S3 server through boto3. Another one needs only its own `start` in the cluster file."""

import contextlib
from typing import Any

import boto3  # type: ignore[import]
from botocore.config import Config  # type: ignore[import]
from causalcheck import nodes
from causalcheck.api import Environment, serve

BUCKET = "test"
# A retry would apply a write twice, and hide the error that says so.
s3 = boto3.client("s3", endpoint_url=f"http://{nodes()[0]}", region_name="us-east-1",
                  aws_access_key_id="minioadmin", aws_secret_access_key="minioadmin",
                  config=Config(retries={"total_max_attempts": 1}, read_timeout=5, s3={"addressing_style": "path"}))


def get(key: str) -> str | None:
    with contextlib.suppress(s3.exceptions.NoSuchKey):
        return str(s3.get_object(Bucket=BUCKET, Key=key)["Body"].read().decode())
    return None


def list_keys(prefix: str) -> list[str]:
    pages = s3.get_paginator("list_objects_v2").paginate(Bucket=BUCKET, Prefix=prefix)
    return [row["Key"] for page in pages for row in page.get("Contents", [])]


def make(_env: Environment) -> dict[str, Any]:
    # A server that keeps objects as files cannot have both "a" and "a/b", which `paths` never asks for.
    return {"put": lambda key, value: s3.put_object(Bucket=BUCKET, Key=key, Body=value.encode()),
            "get": get, "list": list_keys,
            "delete": lambda key: s3.delete_object(Bucket=BUCKET, Key=key),
            "contract": {"consistency": "linearizable", "keys": ["plain", "prefixes", "paths", "unicode"]}}


with contextlib.suppress(s3.exceptions.BucketAlreadyOwnedByYou):
    s3.create_bucket(Bucket=BUCKET)
serve(make, threads=True)
