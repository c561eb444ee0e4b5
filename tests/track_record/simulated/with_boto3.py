"""Keys as objects, through boto3 under asyncio.to_thread."""

import asyncio

import boto3
from botocore.config import Config
from causalcheck.simulation import SimulatedS3, simulate

SESSION = boto3.Session(aws_access_key_id="none", aws_secret_access_key="none", region_name="none")


class Store:
    def __init__(self):
        s3 = SimulatedS3(page_size=2)
        config = Config(retries={"total_max_attempts": 1})
        self.client = s3.attach(SESSION.client("s3", endpoint_url=s3.endpoint, config=config))

    async def put(self, key, value):
        await asyncio.to_thread(self.client.put_object, Bucket="bucket", Key=key, Body=value.encode())

    async def get(self, key):
        try:
            return (await asyncio.to_thread(self.client.get_object, Bucket="bucket", Key=key))["Body"].read()
        except self.client.exceptions.NoSuchKey:
            return None

    async def list(self, prefix):
        pages = self.client.get_paginator("list_objects_v2").paginate(Bucket="bucket", Prefix=prefix)
        return await asyncio.to_thread(lambda: [one["Key"] for page in pages for one in page.get("Contents", [])])


simulate(Store)
