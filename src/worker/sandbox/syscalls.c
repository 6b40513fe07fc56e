/*
 * worker/sandbox/syscalls.c - compiles the sandbox's allowlist of system calls with libseccomp. The
 * list omits calls that reach into another process or allocate memory outside the rlimits.
 */
#include "syscalls.h"

#include "base/core/array.h"
#include "base/core/memory.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* Allows a call if the bits of @mask in argument number @arg equal @value. Returns 0 or -errno. */
static int allow_if(scmp_filter_ctx filter, int call, unsigned arg, uint32_t mask, uint32_t value)
{
	return seccomp_rule_add(filter, SCMP_ACT_ALLOW, call, 1,
				SCMP_CMP(arg, SCMP_CMP_MASKED_EQ, mask, value));
}

/* Allows the system calls that are safe with any arguments. */
static bool allow_any_arguments(scmp_filter_ctx filter)
{
	char names[] =
		/* files */
		"access chdir chmod close close_range creat dup dup2 dup3 faccessat faccessat2 "
		"fadvise64 fchdir fchmod fchmodat fchown fchownat fdatasync fstat fstatfs fsync "
		"ftruncate getcwd getdents64 getxattr lgetxattr link linkat listxattr llistxattr "
		"lseek lstat mkdir mkdirat newfstatat open openat pipe pipe2 pread64 pwrite64 "
		"read readlink readlinkat readv rename renameat renameat2 rmdir stat statfs statx "
		"symlink symlinkat truncate umask unlink unlinkat utimensat write writev "
		/* socket pairs */
		"getsockname recvfrom sendto shutdown "
		/* memory */
		"brk madvise mprotect mremap msync munmap "
		/* processes */
		"arch_prctl capget chroot execve exit exit_group fork getegid geteuid getgid "
		"getgroups getpgid getpgrp getpid getppid getrandom getresgid getresuid getrlimit "
		"getrusage getsid gettid getuid pidfd_open rseq sched_getaffinity sched_yield "
		"set_robust_list set_tid_address setpgid setresgid setresuid setsid sysinfo uname "
		"vfork wait4 waitid "
		/* signals */
		"kill restart_syscall rt_sigaction rt_sigpending rt_sigprocmask rt_sigreturn "
		"rt_sigsuspend rt_sigtimedwait sigaltstack tgkill tkill "
		/* time and waiting */
		"alarm clock_getres clock_gettime clock_nanosleep eventfd2 futex getitimer "
		"gettimeofday nanosleep pause poll ppoll pselect6 select setitimer time "
		"timer_create timer_delete timer_settime times";
	int failed = 0;

	for (char *rest = names; rest;) {
		const int call = seccomp_syscall_resolve_name(strsep(&rest, " "));

		failed |= seccomp_rule_add(filter, SCMP_ACT_ALLOW, call, 0);
	}
	return !failed;
}

/* Allows the system calls that are safe only with certain arguments. */
static bool allow_some_arguments(scmp_filter_ctx filter)
{
	static const uint32_t fcntls[] = {F_DUPFD, F_DUPFD_CLOEXEC, F_GETFD, F_SETFD, F_GETFL,
					  F_SETFL, F_GETLK,	    F_SETLK, F_SETLKW};
	static const uint32_t ioctls[] = {TCGETS, FIOCLEX, FIONCLEX, FIONBIO, FIONREAD};
	const uint32_t namespaces = CLONE_NEWCGROUP | CLONE_NEWIPC | CLONE_NEWNET | CLONE_NEWNS |
				    CLONE_NEWPID | CLONE_NEWUSER | CLONE_NEWUTS;
	int failed = 0;

	for (size_t i = 0; i < ARRAY_LEN(fcntls); i++)
		failed |= allow_if(filter, SCMP_SYS(fcntl), 1, UINT32_MAX, fcntls[i]);
	for (size_t i = 0; i < ARRAY_LEN(ioctls); i++)
		failed |= allow_if(filter, SCMP_SYS(ioctl), 1, UINT32_MAX, ioctls[i]);
	failed |= allow_if(filter, SCMP_SYS(clone), 0, namespaces, 0);
	failed |= allow_if(filter, SCMP_SYS(prlimit64), 0, UINT32_MAX, 0); /* the caller only */
	failed |= seccomp_rule_add(
		filter, SCMP_ACT_ALLOW, SCMP_SYS(socketpair), 2, SCMP_A0(SCMP_CMP_EQ, AF_UNIX, 0),
		SCMP_A1(SCMP_CMP_MASKED_EQ, ~(SOCK_CLOEXEC | SOCK_NONBLOCK), SOCK_STREAM));
	/* Shared anonymous memory stays allocated while one page of it is mapped. */
	failed |= allow_if(filter, SCMP_SYS(mmap), 3, MAP_SHARED | MAP_HUGETLB, 0);
	failed |= allow_if(filter, SCMP_SYS(mmap), 3, MAP_ANONYMOUS, 0);
	/* The command `untrusted` needs these two. */
	failed |= allow_if(filter, SCMP_SYS(unshare), 0, UINT32_MAX, CLONE_NEWUSER | CLONE_NEWPID);
	failed |= allow_if(filter, SCMP_SYS(prctl), 0, UINT32_MAX, PR_SET_PDEATHSIG);
	return !failed;
}

struct str syscalls_filter(void)
{
	static char program[BPF_MAXINSNS * sizeof(struct sock_filter)];
	static ssize_t n;

	if (n <= 0) {
		scmp_filter_ctx filter = mem_must(seccomp_init(SCMP_ACT_ERRNO(ENOSYS)));
		const int fd = memfd_create("filter", MFD_CLOEXEC);

		if (fd >= 0) {
			if (allow_any_arguments(filter) && allow_some_arguments(filter) &&
			    seccomp_export_bpf(filter, fd) == 0)
				n = pread(fd, program, sizeof(program), 0);
			close(fd);
		}
		seccomp_release(filter);
	}
	return (struct str){program, n > 0 ? (size_t)n : 0};
}
