#!/bin/bash
# Runs a command in a sandbox. command.go embeds this script, and describes the options.
#
#   STAGE RELEASE TREE DIR [--copy PATH | --bind PATH | --programs PATH]... -- COMMAND...
#
# The stage "outside" creates the cgroups, starts the stage "inside" in new namespaces, and cleans up after it.
set -euo pipefail

# cgroup_mounts prints the mount point, type and options of each cgroup hierarchy.
cgroup_mounts() { findmnt --raw --noheadings --types cgroup,cgroup2 --output TARGET,FSTYPE,FS-OPTIONS; }

# own_cgroup MOUNT TYPE OPTIONS prints the directory of this process's cgroup in a hierarchy.
own_cgroup() {
	local controllers path
	while IFS=: read -r _ controllers path; do
		if [[ $2 == cgroup2 && -z $controllers || $2 == cgroup && -n $controllers && ,$3, == *,$controllers,* ]]; then
			echo "$1${path%/}"
		fi
	done </proc/self/cgroup
}

outside() {
	local target type options parent cgroup
	cgroups=() child=
	trap clean_up EXIT
	trap 'exit 143' TERM INT
	while read -r target type options; do
		parent=$(own_cgroup "$target" "$type" "$options")
		[ -d "$parent" ] || parent=$target # a container may see only its own part of the hierarchy
		cgroup=$(mktemp -d "$parent/dockchain-sandbox.XXXXXX")
		cgroups+=("$cgroup")
		chmod 755 "$cgroup"
		if [[ $type == cgroup && -e $parent/cpuset.cpus ]]; then # version 1 starts with an empty set
			cat "$parent/cpuset.cpus" >"$cgroup/cpuset.cpus"
			cat "$parent/cpuset.mems" >"$cgroup/cpuset.mems"
		fi
	done < <(cgroup_mounts)

	(
		for cgroup in "${cgroups[@]}"; do echo "$BASHPID" >"$cgroup/cgroup.procs"; done
		exec setpriv --pdeathsig KILL unshare --mount --net --pid --ipc --uts --cgroup --fork --kill-child \
			bash -c "$BASH_EXECUTION_STRING" "$0" inside "$@"
	) <&0 &
	child=$!
	wait "$child"
}

clean_up() {
	trap '' TERM INT
	if [ -n "$(jobs -pr)" ]; then
		kill -KILL "$child" || true
		wait "$child" 2>/dev/null || true
	fi
	# The kernel kills the sandbox's processes in the background. Until then their cgroups are busy.
	local cgroup deadline=$((SECONDS + 20))
	for cgroup in "${cgroups[@]}"; do
		until find "$cgroup" -depth -type d -delete 2>/dev/null || ((SECONDS > deadline)); do sleep 0.05; done
	done
}

# overlay LOWER TARGET mounts a writable view of a directory. The changes stay in memory.
overlay() {
	local changes
	changes=$(mktemp -d "$memory/overlay.XXXXXX")
	mkdir -p "$changes/upper" "$changes/work" "$2"
	mount -t overlay -o "lowerdir=$1,upperdir=$changes/upper,workdir=$changes/work" overlay "$2"
}

# bind SOURCE TARGET [OPTIONS] makes a file or directory visible in another place.
bind() {
	if [ -d "$1" ]; then mkdir -p "$2"; else install -D /dev/null "$2"; fi
	mount --bind -o "${3:-rw}" "$1" "$2"
}

mount_kernel() {
	local target type options
	mount -t proc proc proc
	bind proc/sys/net "$memory/sysctl" # only these settings belong to the sandbox
	bind proc/sys proc/sys ro
	bind "$memory/sysctl" proc/sys/net
	mount -t sysfs -o ro sysfs sys
	mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
	while read -r target type options; do
		mkdir -p ".$target"
		# The options of version 2 are global, and release agents belong to the machine.
		[ "$type" = cgroup ] || options=rw
		mount -t "$type" -o "$(sed -E 's/,release_agent=[^,]*//' <<<"$options")" cgroup ".$target"
	done <<<"$1"
	if [ -e sys/fs/cgroup/cgroup.controllers ]; then # version 2 delegates only from cgroups without processes
		mkdir sys/fs/cgroup/init
		echo $$ >sys/fs/cgroup/init/cgroup.procs
	fi
}

make_devices() {
	local device
	mkdir dev/pts dev/net
	mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
	for device in null zero full random urandom tty fuse loop-control net/tun; do
		[ ! -e "/dev/$device" ] || cp -a "/dev/$device" "dev/$device"
	done
	ln -s pts/ptmx dev/ptmx
	ln -s /proc/self/fd dev/fd
	ln -s fd/0 dev/stdin
	ln -s fd/1 dev/stdout
	ln -s fd/2 dev/stderr
}

write_settings() {
	rm -f etc/resolv.conf etc/hosts
	echo 'nameserver 127.0.0.1' >etc/resolv.conf
	echo '127.0.0.1 localhost sandbox' >etc/hosts
	echo "$1" >etc/dockchain-sandbox
	# podman expects systemd, and higher limits than a machine may allow.
	mkdir -p etc/containers/containers.conf.d
	cat >etc/containers/containers.conf.d/sandbox.conf <<-EOF
		[containers]
		pids_limit = 0
		default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
		[engine]
		cgroup_manager = "cgroupfs"
		events_logger = "file"
	EOF
}

inside() {
	local release=$1 tree=$2 workdir=$3 hierarchies dir
	shift 3
	hierarchies=$(cgroup_mounts)
	memory=$tree.mnt
	mkdir -p "$memory"
	mount -t tmpfs -o mode=755 tmpfs "$memory"
	overlay "$tree" "$memory/root"
	cd "$memory/root"

	# Clients mount overlays in their stores, which therefore cannot be on one.
	for dir in dev dev/shm run tmp var/tmp var/lib/{docker,containerd,containers}; do
		mkdir -p "$dir"
		mount -t tmpfs -o mode=755 tmpfs "$dir"
	done
	chmod 1777 dev/shm tmp var/tmp
	mount_kernel "$hierarchies"
	make_devices
	write_settings "$release"
	while [ "$1" != -- ]; do
		if [ "$1" = --bind ]; then
			bind "$2" ".$2"
		elif [ "$1" = --programs ]; then
			overlay "$2" ./usr/local/bin
		elif [ -d "$2" ]; then
			overlay "$2" ".$2"
		else
			bind "$2" ".$2" ro
		fi
		shift 2
	done
	shift

	mkdir .host
	pivot_root . .host
	hash -r
	cd "$workdir"
	umount --lazy /.host
	mount --make-rshared /
	ip link set lo up
	hostname sandbox
	exec tini -- "$@"
}

case $1 in
outside) outside "${@:2}" ;;
inside) inside "${@:2}" ;;
esac
