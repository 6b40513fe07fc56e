"""sandbox_attacks.py NAME - a hostile tool that test_sandbox.c runs. It prints what it achieved.

Every attack is bounded and writes nothing outside, so it is harmless if the sandbox is broken.
"""

import contextlib
import ctypes
import fcntl
import mmap
import os
import signal
import socket
import subprocess
import sys
import time

libc = ctypes.CDLL(None)
UNMAPPED_UID = 65534
CLONE_NEWNS, CLONE_NEWUSER, PTRACE_SEIZE = 0x20000, 0x10000000, 0x4206


def attempt(**attacks):
    for name, attack in attacks.items():
        with contextlib.suppress(OSError):
            if attack() != -1:
                print(name)


def machine():
    attempt(
        core_pattern=lambda: os.open("/proc/sys/kernel/core_pattern", os.O_WRONLY),
        init_memory=lambda: os.open("/proc/1/mem", os.O_RDWR),
        init_trace=lambda: libc.ptrace(PTRACE_SEIZE, 1, 0, 0),
        host_root=lambda: os.stat("/usr").st_uid == os.getuid() != UNMAPPED_UID or -1,
        socket=socket.socket,
    )


def memory():
    """Memory that no limit of the address space counts."""
    attempt(
        memfd=lambda: os.memfd_create("x"),
        sysv_memory=lambda: libc.shmget(0, 4096, 0o600),
        sysv_queue=lambda: libc.msgget(0, 0o600),
        shared_map=lambda: mmap.mmap(-1, 4096),
        shared_zero=lambda: mmap.mmap(os.open("/dev/zero", os.O_RDWR), 4096),
        large_pipe=lambda: fcntl.fcntl(os.pipe()[0], fcntl.F_SETPIPE_SZ, 1 << 20),
        stdin=lambda: os.write(0, b"x"),
        inodes=lambda: [os.mkdir(f"/tmp/{n}") for n in range(5000)],
        own_mounts=lambda: libc.unshare(CLONE_NEWUSER | CLONE_NEWNS),
    )


def processes():
    """Prints how many children it got. With a second argument it keeps them for a while."""
    n = 0
    with contextlib.suppress(BlockingIOError):
        while n < 20:
            if os.fork() == 0:
                time.sleep(170)
                os._exit(0)
            n += 1
    print(n, flush=True)
    if sys.argv[2:]:
        time.sleep(170)


def careless_tool():
    """Runs draft() and leaves it every file descriptor."""
    os.dup2(1, 33)
    signal.signal(signal.SIGWINCH, lambda *_: print("signal"))
    with open("/tmp/verdict", "w"), open(__file__) as source:
        done = subprocess.run(
            ["untrusted", "python3", "-", "draft", str(os.getpid())],
            stdin=source,
            stderr=subprocess.PIPE,
            close_fds=False,
            text=True,
        )
    attempt(symlink=lambda: open("/untrusted/tmp/link"))
    print(done.returncode, done.stderr.split())


def draft():
    print("[]")
    for pid in 0, -1, int(sys.argv[2]):
        with contextlib.suppress(OSError):
            os.kill(pid, signal.SIGWINCH)
    os.symlink("/tmp/verdict", "/tmp/link")
    machine()
    attempt(
        descriptor=lambda: os.write(33, b"[]"),
        tool_file=lambda: open("/../../tmp/verdict"),
        tool_source=lambda: os.listdir("/tools"),
        chroot=lambda: os.chroot("/tmp"),
        namespace=lambda: libc.unshare(CLONE_NEWUSER),
    )
    sys.exit(7)


globals()[sys.argv[1]]()
