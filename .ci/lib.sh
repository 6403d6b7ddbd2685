# What .ci/run and .ci/nightly share: clients that tests run, modules, and how tests are run.
# shellcheck shell=bash

step() { printf '\n=== %s  (%dm%02ds)\n' "$*" $((SECONDS / 60)) $((SECONDS % 60)); }

# patiently repeats what needs the network: mirrors are busy at times.
patiently() {
	local pause
	for pause in 5 15 30 60; do
		"$@" && return
		printf '%s: once more in %d s\n' "$1" "$pause"
		sleep "$pause"
	done
	"$@"
}

# Lately is since the commit DOCKCHAIN_SINCE, or else in the last four hours: what is older was checked when it came, and at
# night. Without a history it is since the empty tree.
since=${DOCKCHAIN_SINCE:-$(git rev-list -1 --before='4 hours ago' HEAD)}
since=${since:-$(git hash-object -t tree /dev/null)}

# changed PATH... reports whether one of them did lately.
changed() { ! git diff --quiet "$since" HEAD -- "$@"; }

# changed_tests PACKAGE lists its tests that are new, or in or after which a line has changed.
changed_tests() {
	git diff -U0 "$since" HEAD -- ":(glob)${1#./}/*_test.go" | sed -nE 's/^(@@ .* @@ |\+)func (Test\w*)\(t .*/\2/p' | sort -u
}

# go.mod keeps the programs that measure out of ./..., and some tests need the tag "full".
measuring=(./testnet/bench ./testnet/herdsim)

root=()
[ "$(id -u)" = 0 ] || root=(sudo)

apt_get() {
	"${root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o Acquire::Retries=3 -o DPkg::Lock::Timeout=120 "$@"
}

# install_clients [PACKAGE...] installs what tests run, and these.
install_clients() {
	local clients=(
		age aria2 chromium transmission-daemon transmission-cli qbittorrent-nox util-linux buildah podman ca-certificates
		containerd docker-registry gcc git gnupg isal libc6-dev mmdebstrap skopeo iproute2 nftables openssl procps strace "$@"
	)
	dpkg -s "${clients[@]}" >/dev/null 2>&1 || { apt_get update && apt_get install -y --no-install-recommends "${clients[@]}" >/dev/null; }
}

fetch_modules() {
	CGO_ENABLED=0 go list -tags full -deps -test ./... "${measuring[@]}" tool >/dev/null &&
		CGO_ENABLED=1 go list -tags=nosqlite -deps -test ./... >/dev/null &&
		(cd ledger/tiles/oracle && go list -deps -test ./... >/dev/null) &&
		(cd ledger/sigstore && go list -deps -test ./... >/dev/null) &&
		(cd testnet/bench/tessera && go list -deps -test ./... >/dev/null) &&
		(cd testnet/clients && go list -deps tool >/dev/null) &&
		(cd cmd/release/nfpm && go list -deps tool >/dev/null)
}

# failures shows what failed in a log. Of a race, it shows where both sides were.
failures() {
	grep -aE -A 12 '^WARNING: DATA RACE' "$1" | cut -c1-200 | head -120 || true # none is the rule
	grep -aE '^ *--- FAIL|^FAIL|^panic: |^fatal error: |^ +[a-z_]+_test\.go:[0-9]+: ' "$1" | cut -c1-400 | head -200 || true
}

# tests runs a command that tests, and names at the end what failed: nodes write long logs.
tests() {
	local log
	log=$(mktemp)
	if ! "$@" 2>&1 | tee "$log"; then
		step "what failed in $(cut -c1-100 <<<"$*")"
		failures "$log"
		return 1
	fi
	rm -f "$log"
}

# with_race_detector runs a command so that it can use it. It needs cgo, with which the torrent library would bring
# SQLite, which the program never has; and else each process would sleep for a second at its end.
with_race_detector() { CGO_ENABLED=1 GOFLAGS="-tags=nosqlite $GOFLAGS" GORACE=atexit_sleep_ms=0 "$@"; }

under_race_detector() { with_race_detector tests go test -race "$@"; }

# exactly NAME... is the pattern of go test -run for these tests. Parts of a test are tried with all of it.
exactly() {
	local names
	names=$(printf '%s\n' "$@" | sed 's|/.*||' | sort -u | paste -sd '|' -)
	printf '^(%s)$' "${names:-none}"
}

# skipped_in PACKAGE lists the tests of a package that were skipped by an ordinary user, from $DOCKCHAIN_SKIPPED.
skipped_in() { awk -v package="$1" '$1 == package { print $2 }' "$DOCKCHAIN_SKIPPED" | sort -u; }

# tests_in PACKAGE lists all its tests.
tests_in() { grep -ho '^func Test[A-Za-z0-9_]*' "$1"/*_test.go | cut -c6- | grep -vx TestMain; }

# rare lists the tests of .ci/rare, not_rare leaves them out, and rare_today PACKAGE lists those of them whose subject has changed.
rare() { awk '/^\./ { print $2 }' .ci/rare; }
not_rare() { sed 's|/.*||' | sort -u | { grep -vxEf <(rare) || true; }; }
rare_today() {
	local package test line paths files
	while read -r package test line; do
		[ "$package" = "$1" ] || continue
		read -ra paths <<<"$line"
		mapfile -t files < <(grep -lE "^func ($test)\(" "$package"/*_test.go)
		if changed "${paths[@]}" ':!*_test.go' || changed "${files[@]}"; then echo "$test"; fi
	done <.ci/rare
}

# Compilers and linters need a quarter less time with one thread each, and with more memory between their collections.
thrifty='env GOMAXPROCS=1 GOGC=400 GOMEMLIMIT=3GiB'

# The GOFLAGS of both scripts. With -trimpath all copies of the code use one build cache. Nothing here reads what
# debuggers need, and go test need not vet again.
quickly="-trimpath -gcflags=all=-dwarf=false -vet=off '-toolexec=$thrifty'"

# scripts_by_machine lists the scripts of the command's tests that do more where Docker or other clients are.
scripts_by_machine() {
	grep -lE '\[!?(docker|root|client:)' cmd/dockchain/testdata/script/*.txtar | sed -E 's|.*/(.*)\.txtar|\1|'
}

# raced_today lists the packages whose code changed lately, of those in which several goroutines may meet.
raced_today() {
	local package
	go list ./... | grep -vE '/cmd/|/testnet|/typed$|dockchain/internal/' | while read -r package; do
		! changed ":(glob)${package#github.com/dockchains/dockchain/}/*.go" ':!*_test.go' || echo "$package"
	done
}

# scenarios_today lists the scenarios that changed lately, and a thirtieth of all.
scenarios_today() {
	tests_in testnet | one_of 30
	changed_tests ./testnet
}

# one_of N is every Nth line, another one each day: in N days, all.
one_of() { awk -v n="$1" -v day=$(($(date +%s) / 86400)) '(NR + day) % n == 0'; }

# compiles PLATFORM... reports whether the program can be compiled for them, without the optimizer, which refuses nothing.
compiles() {
	local platform
	for platform; do
		GOOS=${platform%/*} GOARCH=${platform#*/} go build -gcflags='all=-N -l' -o /dev/null ./cmd/dockchain || return
	done
}

# Two modules of their own compare ours with the programs of others.
tessera_reads_logs() {
	(cd ledger/tiles/oracle && go vet ./... && go test ./...) && (cd testnet/bench/tessera && go vet ./...)
}
sigstore_verifies_entries() { (cd ledger/sigstore && go vet ./... && go test ./...); }
