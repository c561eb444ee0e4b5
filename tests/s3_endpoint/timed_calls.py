"""The timed waits and the clocks of the C library. Each wait lasts SECONDS, and returns whether it has timed out as documented."""

import contextlib
import ctypes
import errno
import os
import select
import signal
import socket
import struct
import threading
import time

SECONDS = 0.1
C = ctypes.CDLL(None, use_errno=True)
C.time.restype = ctypes.c_long
WALL, MONOTONIC = time.CLOCK_REALTIME, time.CLOCK_MONOTONIC
THRD_TIMEDOUT = 4
X86 = os.uname().machine == "x86_64"


def longs(*values):
    return (ctypes.c_long * 64)(*values)


def length(unit=1):
    return longs(0, int(SECONDS * 1e9) // unit)


def end(clock=WALL):
    return longs(*divmod(time.clock_gettime_ns(clock) + int(SECONDS * 1e9), 10**9))


def fails(result, code):
    return (result, ctypes.get_errno()) == (-1, code)


@contextlib.contextmanager
def other_thread(take, give):
    """Yields a lock that another thread holds."""
    lock, holds, may_end = longs(), threading.Event(), threading.Event()
    thread = threading.Thread(target=lambda: (take(lock), holds.set(), may_end.wait(), give(lock)))
    thread.start()
    holds.wait()
    yield lock
    may_end.set()
    thread.join()


def on_lock(kind, take, wait, expected=errno.ETIMEDOUT):
    with other_thread(getattr(C, f"{kind}_{take}"), getattr(C, f"{kind}_unlock")) as lock:
        return wait(lock) == expected


def on_condition(wait, expected=errno.ETIMEDOUT):
    C.pthread_mutex_lock(mutex := longs())
    return wait(longs(), mutex) == expected


def on_thread(wait):
    thread, semaphore = ctypes.c_long(), longs()
    C.pthread_create(ctypes.byref(thread), None, C.sem_wait, semaphore)
    result = wait(thread)
    C.sem_post(semaphore)
    return (result, C.pthread_join(thread, None)) == (errno.ETIMEDOUT, 0)


def on_queue(is_full, wait):
    name = f"/causalcheck-test-{os.getpid()}".encode()
    queue = C.mq_open(name, os.O_CREAT | os.O_RDWR, 0o600, longs(0, 1, 8))
    C.mq_unlink(name)
    if is_full:
        C.mq_send(queue, longs(), 8, 0)
    has_failed = fails(wait(queue), errno.ETIMEDOUT)
    C.mq_close(queue)
    return has_failed


def on_semaphore_set():
    own = C.semget(0, 1, 0o600)
    has_failed = fails(C.semtimedop(own, struct.pack("Hhh", 0, -1, 0), 1, length()), errno.EAGAIN)
    C.semctl(own, 0, 0)
    return has_failed


def on_epoll(wait):
    with select.epoll() as own:
        return wait(own.fileno()) == 0


def on_socket(option, wait):
    near, far = socket.socketpair()
    with near, far:
        with contextlib.suppress(BlockingIOError):
            while option == socket.SO_SNDTIMEO:
                near.send(bytes(1 << 16), socket.MSG_DONTWAIT)
        limit = bytes(length(1000))[:16]
        near.setsockopt(socket.SOL_SOCKET, option, limit)
        try:
            wait(near)
        except BlockingIOError:
            return near.getsockopt(socket.SOL_SOCKET, option, 16) == limit


def on_read_in_background():
    source, sink = os.pipe()
    buffer = longs()
    request = longs(source, 0, ctypes.addressof(buffer), 1, 0, 1 << 32)  # with SIGEV_NONE
    requests = longs(ctypes.addressof(request))
    C.aio_read(request)
    has_failed = fails(C.aio_suspend(requests, 1, length()), errno.EAGAIN)
    os.close(sink)
    C.aio_suspend(requests, 1, None)
    os.close(source)
    return has_failed


WAITS = {
    "nanosleep": lambda: C.nanosleep(length(), None) == 0,
    "thrd_sleep": lambda: C.thrd_sleep(length(), None) == 0,
    "clock_nanosleep on TAI": lambda: C.clock_nanosleep(time.CLOCK_TAI, 1, end(time.CLOCK_TAI), None) == 0,
    "pthread_mutex_timedlock": lambda: on_lock("pthread_mutex", "lock", lambda lock: C.pthread_mutex_timedlock(lock, end())),
    "pthread_mutex_clocklock": lambda: on_lock("pthread_mutex", "lock", lambda lock: C.pthread_mutex_clocklock(lock, MONOTONIC, end(MONOTONIC))),
    "mtx_timedlock": lambda: on_lock("mtx", "lock", lambda lock: C.mtx_timedlock(lock, end()), THRD_TIMEDOUT),
    "pthread_rwlock_timedrdlock": lambda: on_lock("pthread_rwlock", "wrlock", lambda lock: C.pthread_rwlock_timedrdlock(lock, end())),
    "pthread_rwlock_timedwrlock": lambda: on_lock("pthread_rwlock", "rdlock", lambda lock: C.pthread_rwlock_timedwrlock(lock, end())),
    "pthread_rwlock_clockrdlock": lambda: on_lock("pthread_rwlock", "wrlock", lambda lock: C.pthread_rwlock_clockrdlock(lock, WALL, end())),
    "pthread_rwlock_clockwrlock": lambda: on_lock("pthread_rwlock", "rdlock", lambda lock: C.pthread_rwlock_clockwrlock(lock, MONOTONIC, end(MONOTONIC))),
    "pthread_cond_timedwait": lambda: on_condition(lambda *both: C.pthread_cond_timedwait(*both, end())),
    "pthread_cond_clockwait": lambda: on_condition(lambda *both: C.pthread_cond_clockwait(*both, MONOTONIC, end(MONOTONIC))),
    "cnd_timedwait": lambda: on_condition(lambda *both: C.cnd_timedwait(*both, end()), THRD_TIMEDOUT),
    "pthread_timedjoin_np": lambda: on_thread(lambda thread: C.pthread_timedjoin_np(thread, None, end())),
    "pthread_clockjoin_np": lambda: on_thread(lambda thread: C.pthread_clockjoin_np(thread, None, MONOTONIC, end(MONOTONIC))),
    "sem_timedwait": lambda: fails(C.sem_timedwait(longs(), end()), errno.ETIMEDOUT),
    "sem_clockwait": lambda: fails(C.sem_clockwait(longs(), MONOTONIC, end(MONOTONIC)), errno.ETIMEDOUT),
    "semtimedop": on_semaphore_set,
    "mq_timedsend": lambda: on_queue(True, lambda queue: C.mq_timedsend(queue, longs(), 8, 0, end())),
    "mq_timedreceive": lambda: on_queue(False, lambda queue: C.mq_timedreceive(queue, longs(), 8, None, end())),
    "sigtimedwait": lambda: signal.sigtimedwait(range(signal.SIGRTMIN, signal.SIGRTMAX), SECONDS) is None,
    "aio_suspend": on_read_in_background,
    "ppoll": lambda: C.ppoll(None, 0, length(), None) == 0,
    "__ppoll_chk": lambda: C["__ppoll_chk"](None, 0, length(), None, 0) == 0,
    "select": lambda: C.select(0, None, None, None, left := length(1000)) == 0 and not any(left),
    "epoll_pwait2": lambda: on_epoll(lambda own: C.epoll_pwait2(own, longs(), 1, length(), None)),
    "recv": lambda: on_socket(socket.SO_RCVTIMEO, lambda own: own.recv(1)),
    "recvmsg": lambda: on_socket(socket.SO_RCVTIMEO, lambda own: own.recvmsg(1)),
    "read": lambda: on_socket(socket.SO_RCVTIMEO, lambda own: os.read(own.fileno(), 1)),
    "send": lambda: on_socket(socket.SO_SNDTIMEO, lambda own: own.send(b"x")),
    "sendmsg": lambda: on_socket(socket.SO_SNDTIMEO, lambda own: own.sendmsg([b"x"])),
    "writev": lambda: on_socket(socket.SO_SNDTIMEO, lambda own: os.writev(own.fileno(), [b"x"])),
    "syscall of nanosleep": lambda: C.syscall(35 if X86 else 101, length(), None) == 0,
    "syscall of pselect6": lambda: C.syscall(270 if X86 else 72, 0, None, None, None, length(), None) == 0,
    "syscall of futex": lambda: fails(C.syscall(202 if X86 else 98, longs(), 9, 0, end(MONOTONIC), None, -1), errno.ETIMEDOUT),
}


def filled(fill, place=0):
    fill(values := longs())
    return values[place]


# Each returns seconds.
CLOCKS = {
    "time": lambda: C.time(None),
    "gettimeofday": lambda: filled(lambda values: C.gettimeofday(values, None)),
    "timespec_get": lambda: filled(lambda values: C.timespec_get(values, 1)),
    "ftime": lambda: filled(C.ftime),
    "ntp_gettimex": lambda: filled(C.ntp_gettimex),
    "adjtimex": lambda: filled(C.adjtimex, 9),
    "times": lambda: os.times().elapsed,
    "sysinfo": lambda: filled(C.sysinfo),
    "CLOCK_TAI": lambda: time.clock_gettime(time.CLOCK_TAI),
    "CLOCK_BOOTTIME": lambda: time.clock_gettime(time.CLOCK_BOOTTIME),
    "syscall of clock_gettime": lambda: filled(lambda values: C.syscall(228 if X86 else 113, WALL, values)),
}

# The kernel keeps these in real time. Each is set for an hour.
TIMERS = {
    "timerfd": lambda: C.timerfd_settime(C.timerfd_create(WALL, 0), 1, longs(0, 0, int(time.time()) + 3600), None),
    "timer_create": lambda: C.timer_create(MONOTONIC, None, timer := longs()) or C.timer_settime(ctypes.c_long(timer[0]), 0, longs(0, 0, 3600), None),
    "alarm": lambda: signal.alarm(3600),
    "setitimer": lambda: signal.setitimer(signal.ITIMER_REAL, 3600),
}


def time_left_by_select():
    """Of a second, if a descriptor becomes ready after SECONDS."""
    source, sink = os.pipe()
    threading.Timer(SECONDS, os.close, [sink]).start()
    ready = longs()
    ready[source // 64] = 1 << source % 64
    C.select(source + 1, ready, None, None, left := longs(1))
    os.close(source)
    return left[0] + left[1] / 1e6
