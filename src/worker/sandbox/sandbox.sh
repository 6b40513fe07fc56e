#!/bin/bash
# sandbox.sh WORKER_PID SECONDS TOOLS COMMAND... - builds a sandbox and runs the command in it.
# sandbox.c starts it in new user and mount namespaces, with the seccomp filter on descriptor 3.
set -eu
worker=$1 seconds=$2 tools=$3
shift 3

# A worker that died before setpriv set the parent death signal would never send it.
[ "$PPID" = "$worker" ]
if [ ! -d /proc/sys/kernel ] || [ -O /proc/sys/kernel ]; then
	echo "/proc/sys does not show that root was given up" >&2
	exit 1
fi

# bubblewrap cannot limit inodes, and each inode takes kernel memory.
scratch=size=64m,nr_inodes=4096,nosuid,nodev
mount -n -t tmpfs -o $scratch tool /tmp
mkdir /tmp/tool /tmp/tools /tmp/untrusted
mount -n -t tmpfs -o $scratch,nosymfollow untrusted /tmp/untrusted
# TOOLS is "." or empty. We may lack permission to traverse the full path of the working directory.
[ -z "$tools" ] || mount -n --no-canonicalize --rbind "$tools" /tmp/tools

# The tool's root directory holds a second one for untrusted code. Neither has a /proc.
mounts=(--bind /tmp/tool /tmp --bind /tmp/untrusted /untrusted/tmp --ro-bind /tmp/tools /tools)
for root in "" /untrusted; do
	mounts+=(--ro-bind /usr "$root/usr")
	for name in bin lib lib64; do
		mounts+=(--symlink "usr/$name" "$root/$name")
	done
	mounts+=(--dev-bind /dev/null "$root/dev/null" --dev-bind /dev/urandom "$root/dev/urandom")
	# /dev/full also reads as zeros, but it cannot be mapped as shared memory.
	mounts+=(--dev-bind /dev/full "$root/dev/zero")
done

# This is the command `untrusted`. Its chroot is final: the code has no capabilities, and the
# kernel gives a chrooted process no user namespace. When sh ends, the kernel kills what is left.
exec 4<<'END'
#!/bin/bash
for fd in {3..63}; do exec {fd}>&-; done
exec unshare --user --pid --kill-child --root=/untrusted --wd=/tmp \
	setsid sh -c '"$@"; exit' untrusted "$@" >&2
END

# The worker's death sends SIGALRM, and timeout then kills this process group. The sandbox's init
# is in the group from its start, so the kill has no race. setsid takes the tool out of the group.
# Older versions of timeout exit without killing if the signal arrives while they fork, so it stays
# blocked until timeout is ready for it.
# The kernel counts --nproc per user namespace: it allows init and 8 more in each sandbox.
exec env --block-signal=ALRM timeout --signal=KILL "$seconds" \
	env --default-signal=ALRM choom -n 1000 -- \
	bwrap --unshare-all --unshare-user --uid 1000 --gid 1000 --cap-drop ALL --die-with-parent \
	"${mounts[@]}" --perms 0555 --file 4 /opt/bin/untrusted --remount-ro / --chdir /tmp \
	--clearenv --setenv PATH /usr/local/bin:/usr/bin:/bin:/opt/bin --setenv HOME /tmp \
	--setenv LANG C.UTF-8 --seccomp 3 -- \
	setsid prlimit --nproc=9 --as=$((256 << 20)) --nofile=64 --sigpending=64 --cpu=60 \
	--core=0 -- "$@"
