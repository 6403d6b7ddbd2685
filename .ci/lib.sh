# Functions and settings that .ci/run, .ci/lint and .ci/nightly share.
# shellcheck shell=bash

# Compilers and linters need a quarter less time with one thread each, and with fewer garbage collections.
thrifty='env GOMAXPROCS=1 GOGC=400 GOMEMLIMIT=3GiB'

# These share one build cache with the README's commands, so add no flag that changes what the compiler writes. go vet
# has its own step.
export CGO_ENABLED=0 GOFLAGS="-trimpath -vet=off '-toolexec=$thrifty'"

# go.mod keeps the benchmarks out of ./..., because they take long to compile.
benchmarks=(./testnet/bench ./testnet/herdsim)

step() { printf '\n=== %s  (%dm%02ds)\n' "$*" $((SECONDS / 60)) $((SECONDS % 60)); }

# retry repeats a command that needs the network, because mirrors are sometimes busy.
retry() {
	local pause
	for pause in 5 15 30 60; do
		"$@" && return
		printf '%s failed; retrying in %d s\n' "$1" "$pause"
		sleep "$pause"
	done
	"$@"
}

require_root() {
	[ "$(id -u)" = 0 ] || {
		echo "$0 needs root: it installs packages and runs the e2e tests" >&2
		exit 1
	}
}

apt_get() { DEBIAN_FRONTEND=noninteractive apt-get -qq -o Acquire::Retries=3 -o DPkg::Lock::Timeout=120 "$@"; }

# install_packages [PACKAGE...] installs what the checks need outside of sandboxes, and the given packages.
install_packages() {
	local packages=(
		age aria2 bsdutils bzip2 ca-certificates chromium e2fsprogs eslint gcc git gnupg iproute2 libc6-dev mmdebstrap
		jq nftables node-typescript openssl podman procps python3-libtorrent python3-opentimestamps
		shellcheck strace util-linux xz-utils zstd "$@"
	)
	apt_get update || return # sandboxes find their mirror in apt's lists
	dpkg -s "${packages[@]}" >/dev/null 2>&1 || apt_get install -y --no-install-recommends "${packages[@]}" >/dev/null ||
		return
	command -v nginx >/dev/null || install_nginx
}

# install_nginx installs only the program, because Debian's package would enable a web server on port 80. The packages
# above bring its libraries.
install_nginx() (
	dir=$(mktemp -d) || exit
	trap 'rm -rf "$dir"' EXIT
	cd "$dir" && chown _apt . && apt_get download nginx && dpkg -x nginx_*.deb files &&
		install files/usr/sbin/nginx /usr/local/bin/
)

download_modules() {
	go list -tags e2e -deps -test ./... "${benchmarks[@]}" tool >/dev/null &&
		CGO_ENABLED=1 go list -tags=nosqlite -deps -test ./... >/dev/null &&
		(cd testnet/clients && go list -deps tool >/dev/null) &&
		(cd testnet/kubernetes && GOWORK=off go list -deps ./cri tool >/dev/null) &&
		(cd cmd/release/nfpm && go list -deps tool >/dev/null)
}

# build_sandboxes builds the Debian trees ahead of the tests, so that this step can be retried.
build_sandboxes() { go test -count=1 -tags e2e -timeout 30m -run '^TestClients$' ./internal/testenv/sandbox; }

# summarized runs a test command. If it fails, the failures are repeated at the end, because nodes write long logs.
summarized() {
	local log result=0
	log=$(mktemp)
	"$@" 2>&1 | tee "$log" || result=$?
	if [ "$result" != 0 ]; then
		step "failures of $(cut -c1-100 <<<"$*")"
		grep -aE -A 12 '^ *WARNING: DATA RACE' "$log" | cut -c1-200 | head -120 || true
		grep -aE '^ *--- FAIL|^FAIL|^ *panic: |^ *fatal error: |^ +[a-z0-9_]+_test\.go:[0-9]+: ' "$log" |
			cut -c1-400 | head -200 || true
	fi
	rm -f "$log"
	return "$result"
}

# race_test is go test -race. The race detector needs cgo, with which the torrent library would add SQLite to the
# program. By default it also makes each process sleep for a second before it exits.
race_test() {
	CGO_ENABLED=1 GOFLAGS="-tags=nosqlite $GOFLAGS" GORACE=atexit_sleep_ms=0 \
		summarized go test -race -gcflags=all=-dwarf=false "$@"
}
