"""Runs a command for a budget of processor time, which counts all its processes. The benchmarks that compare tools share this."""

import contextlib
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

IDLE_SECONDS = 5


def require_kernel_support() -> None:
    if not Path("/proc/thread-self/children").exists():
        sys.exit("processor time is read from /proc/PID/task/TID/children, which this kernel does not have")


def process_tree(root: int) -> dict[int, float]:
    """The processor seconds of `root` and each descendant, with those of the children that it has waited for."""
    tree = {}
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has just ended
        fields = Path(f"/proc/{root}/stat").read_text().rpartition(")")[2].split()
        tree[root] = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
        for task in os.listdir(f"/proc/{root}/task"):
            for child in Path(f"/proc/{root}/task/{task}/children").read_text().split():
                tree |= process_tree(int(child))
    return tree


def end(process: "subprocess.Popen[bytes]") -> None:
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(1)
        return
    for pid in process_tree(process.pid):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    process.wait()


def wait_within(process: "subprocess.Popen[bytes]", budget: float) -> float:
    """Waits until `process` exits, idles or has used `budget`, and returns its processor seconds. If it still runs, `end` it."""
    used, at_last_work, last_work = 0.0, 0.0, time.monotonic()
    while used < budget and time.monotonic() - last_work < IDLE_SECONDS:
        time.sleep(0.03)
        pid, status, usage = os.wait4(process.pid, os.WNOHANG)
        if pid:
            process.returncode = os.waitstatus_to_exitcode(status)
            return max(used, float(usage.ru_utime + usage.ru_stime))
        used = max(used, sum(process_tree(process.pid).values()))
        if used > at_last_work + 0.05:
            at_last_work, last_work = used, time.monotonic()
    return used
