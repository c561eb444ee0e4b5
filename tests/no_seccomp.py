"""no_seccomp.py COMMAND...: runs the command where the call seccomp fails, as in some sandboxes."""

import ctypes
import errno
import os
import sys

ALLOW, FAIL = 0x7FFF0000, 0x50000

library = ctypes.CDLL("libseccomp.so.2")
library.seccomp_init.restype = ctypes.c_void_p
rules = ctypes.c_void_p(library.seccomp_init(ALLOW))
assert library.seccomp_rule_add(rules, FAIL | errno.EPERM, library.seccomp_syscall_resolve_name(b"seccomp"), 0) == 0
assert library.seccomp_load(rules) == 0
os.execvp(sys.argv[1], sys.argv[1:])
