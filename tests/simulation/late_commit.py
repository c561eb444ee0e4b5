"""A put uploads ten parts, and then the pointer to them. With BUG it deletes the parts if that last write reports an error."""

import itertools
import os

from causalcheck.api import serve


class Objects:
    def __init__(self):
        self.stored = {}

    def fetch(self, name):
        return self.stored.get(name)

    def store(self, name, value):
        self.stored[name] = value


def make(env):
    objects = env.gated(Objects(), reads=["fetch"], writes=["store"])
    uploads = itertools.count()

    async def put(key, value):
        upload = next(uploads)
        for part in range(10):
            await objects.store(f"{upload}/{part}", value)
        try:
            await objects.store("pointer/" + key, upload)
        except ConnectionError:
            if os.environ.get("BUG"):
                await objects.store(f"{upload}/0", "deleted")
            raise

    async def get(key):
        upload = await objects.fetch("pointer/" + key)
        return None if upload is None else await objects.fetch(f"{upload}/0")

    return {"put": put, "get": get, "contract": {"keys": ["plain"]}}


serve(make, simulate=True, disposable=True)
