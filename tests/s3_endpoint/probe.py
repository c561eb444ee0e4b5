"""probe.py WORD...: a map with one object for each key, which does what the words say. It repeats no request."""

import asyncio
import contextlib
import http.client
import json
import os
import queue
import select
import subprocess
import sys
import threading
import time

import timed_calls
from causalcheck.api import serve

WORDS = sys.argv[1:]
SLEEPS = {
    "sleep": lambda: time.sleep(1),
    "event": lambda: threading.Event().wait(1),
    "select": lambda: select.select([], [], [], 1),
    "poll": lambda: select.poll().poll(1000),
    "asyncio": lambda: asyncio.run(asyncio.sleep(1)),
    "process": lambda: subprocess.run(["sleep", "1"], check=True),
}


def send(url, method, path, body=None, **headers):
    connection = http.client.HTTPConnection(url.removeprefix("http://"))
    try:
        connection.request(method, path, body and body.encode(), {name.replace("_", "-"): value for name, value in headers.items()})
        response = connection.getresponse()
        content = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        raise OSError(f"saw {type(error).__name__}") from None
    finally:
        connection.close()
    if response.status not in (200, 404):
        raise OSError(f"saw {response.status}")
    return content if response.status == 200 else None


def note(**facts):
    with open("facts", "a") as file:
        print(json.dumps(facts), file=file)


def lasts(wait):
    began = time.monotonic()
    return wait() and time.monotonic() - began


def make(env):
    url = os.environ.get("OTHER_ENDPOINT") or env.s3.endpoint
    bucket, stop = "/" + os.environ.get("BUCKET", env.name), queue.Queue()
    if "environment" in WORDS:
        note(**os.environ)
    if "alarms" in WORDS:
        timed_calls.TIMERS["alarm"]()
    if "strays" in WORDS:
        stray = [sys.executable, os.path.dirname(__file__) + "/stray.py", os.environ["STRAY_PORT"]]
        note(refused=subprocess.check_output(stray, env={}, text=True).split())
    if "creates" in WORDS:
        send(url, "PUT", f"{bucket}/created", "", if_none_match="*")

    def renew():
        while True:
            try:
                return stop.get(timeout=60)
            except queue.Empty:
                send(url, "PUT", f"{bucket}/lease", "")

    def put(key, value):
        if "aborts" in WORDS and value == "v2":
            os.abort()
        if key == "a" and "TIMER" in os.environ:
            timed_calls.TIMERS[os.environ["TIMER"]]()
        if "waits" in WORDS and key == "a":
            note(**{name: lasts(wait) for name, wait in timed_calls.WAITS.items()})
        if "selects" in WORDS and key == "a":
            note(left=timed_calls.time_left_by_select())
        if "reads-clocks" in WORDS and key == "a":
            note(**{name: read() for name, read in timed_calls.CLOCKS.items()})
        if "has-child" in WORDS and key == "a":
            subprocess.run(["/bin/sleep", "0.5"], env={}, timeout=8, check=True, capture_output=True)
        if "spins" in WORDS and key == "a":
            sleeper = threading.Thread(target=time.sleep, args=[0.01])
            sleeper.start()
            while sleeper.is_alive():
                pass
        for name in SLEEPS if "sleeps" in WORDS and key == "a" else ():
            began = time.time()
            SLEEPS[name]()
            note(name=name, seconds=time.time() - began)
        for version in range(1, 9) if "commits" in WORDS else ():
            send(url, "PUT", f"{bucket}/data/{value}", value)
            with contextlib.suppress(OSError):
                send(url, "PUT", f"{bucket}/log/{version}", value, if_none_match="*")
                break
        try:
            send(url, "PUT", f"{bucket}/{key}", value)
        except OSError:
            if "retries" not in WORDS:
                raise
            send(url, "PUT", f"{bucket}/{key}", value)
        if "notes" in WORDS and key == "a":
            note(process=os.getpid(), endpoint=url, name=env.name, time=time.time())

    if "renews" in WORDS:
        threading.Thread(target=renew, daemon=True).start()
    table = {"put": put, "get": lambda key: send(url, "GET", f"{bucket}/{key}")}
    if "caches" in WORDS:
        send(url, "GET", f"{bucket}/manifest")
    if "memory" in WORDS:
        data = {}
        table = {"put": lambda key, value: (note(wrote=key), data.update({key: value})), "get": data.get}
    if "operations" in WORDS:
        write, read = table["put"], table["get"]
        table = {"model": dict, "operations": {
            "store": {"args": ["value"], "run": lambda value: write("k", value) and None, "model": lambda state, value: state.update(k=value)},
            "load": {"args": [], "run": lambda: read("k"), "model": lambda state: state.get("k")}}}
    if "misspelt" in WORDS:
        table["gett"] = table.pop("get")
    return {**table, **({"connect": lambda _: table} if "connects" in WORDS else {}), "close": lambda: stop.put(None),
            "contract": {"consistency": "linearizable", "keys": ["plain"]}}


serve(make, s3="flag" not in WORDS)
