"""idioms.py real|nodes|simulate: idioms whose results have to be those of the real runtime. `get` runs the one that it names."""

import asyncio
import concurrent.futures
import contextvars
import datetime
import json
import os
import pathlib
import random
import secrets
import signal
import sys
import threading
import time
import uuid
from time import monotonic


async def quorum():
    answers = [asyncio.sleep(0, "first"), asyncio.wait_for(asyncio.Event().wait(), 0.01)]
    return await next(iter(asyncio.as_completed(answers)))


async def signals():
    loop = asyncio.get_running_loop()
    loop.add_signal_handler(signal.SIGUSR1, print)
    return [loop.remove_signal_handler(signal.SIGUSR1) for _ in range(2)]


async def left_generator():
    closed = asyncio.Event()

    async def numbers():
        try:
            yield 1
        finally:
            await asyncio.sleep(0.001)
            closed.set()

    async for _ in numbers():
        break
    return await closed.wait()


async def clocks():
    reads = monotonic, time.time, lambda: datetime.datetime.now().timestamp(), lambda: time.clock_gettime(time.CLOCK_MONOTONIC)
    before = [read() for read in reads]
    await asyncio.sleep(0.02)
    time.sleep(0.02)
    return [read() - before[i] > 0.035 for i, read in enumerate(reads)]


async def polling_job():
    flags = []

    def poll():
        while not flags:
            time.sleep(0.001)
        return flags

    asyncio.get_running_loop().call_later(0.005, flags.append, "set")
    return await asyncio.to_thread(poll)


async def executor():
    loop = asyncio.get_running_loop()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        calls_back = pool.submit(lambda: asyncio.run_coroutine_threadsafe(asyncio.sleep(0.001, 1), loop).result())
        return [await asyncio.wrap_future(calls_back), pool.submit(abs, -2).result(), await loop.run_in_executor(pool, abs, -3)]


async def inner_loop():
    return await asyncio.to_thread(lambda: asyncio.run(asyncio.sleep(0.002, "inner")))


async def task_group():
    try:
        async with asyncio.timeout(0.002), asyncio.TaskGroup() as group:
            task = group.create_task(asyncio.Event().wait())
    except TimeoutError:
        return task.cancelled()


async def context():
    variable, loop = contextvars.ContextVar("variable"), asyncio.get_running_loop()
    seen = loop.create_future()
    variable.set("mine")
    loop.call_later(0.001, lambda: seen.set_result(variable.get()))
    return await seen


async def loop_settings():
    loop = asyncio.get_running_loop()
    caught, handler = loop.create_future(), loop.get_exception_handler()
    loop.set_debug(False)
    loop.set_task_factory(loop.get_task_factory())
    loop.set_exception_handler(lambda _, context: "handle" in context and caught.set_result(type(context["exception"]).__name__))
    loop.call_soon(int, "no number")
    await caught
    loop.set_exception_handler(handler)
    return caught.result()


async def draws():
    return [str(uuid.uuid4()), str(uuid.uuid4()), secrets.token_hex(), os.urandom(8).hex(), random.Random().random(), random.random()]


async def thread():
    threading.Thread(target=int).start()


MODE = sys.argv[1]
IDIOMS = {one.__name__: one for one in (quorum, signals, left_generator, clocks, polling_job, executor, inner_loop, task_group, context, loop_settings)}
OTHERS = {"random": draws, "thread": thread, "socket": lambda: asyncio.start_server(print, "127.0.0.1", 0),
          "process": lambda: asyncio.create_subprocess_exec("true"), "sleep": lambda: time.sleep(1)}


async def get(name):
    return json.dumps([await (IDIOMS | OTHERS)[sys.argv[2] if sys.argv[2:] else name]()])


async def save_all(env=None):
    pathlib.Path(f"{MODE}.json").write_text(json.dumps({name: await get(name) for name in IDIOMS}))
    rows = {}
    return {"put": rows.__setitem__, "get": rows.get}


if MODE == "real":
    asyncio.run(save_all())
else:
    from causalcheck.api import serve

    if MODE == "simulate":
        serve(save_all, simulate=True, disposable=True)
    else:
        serve(lambda env: env.nodes(3, lambda node: {"get": get, "put": lambda key, value: None}, consistency="eventual"), disposable=True)
