//go:build e2e && buildkit

package network

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const (
	buildSize    = 1_000_000 // random bytes that each build adds
	baseSize     = 100_000   // bytes of the layer that all builds share
	gatewayQuota = 12 * buildSize
)

// A quotaLab is a gatewayLab with a small quota, whose runners have builders that can push by digest.
type quotaLab struct {
	*gatewayLab
	releases map[string]string // for each tag, the digest that buildx has printed
	builds   int
	peak     int // the most bytes that the gateway has stored after a job
}

func newQuotaLab(t *testing.T, buildkitd string) *quotaLab {
	l := &quotaLab{gatewayLab: newGatewayLab(t), releases: map[string]string{}}
	// With the default gc_settle, each round of the quota would take a minute.
	l.gateway.run(fmt.Sprintf("dockchain config set storage_quota=%d storage.gc_settle=1s && dockchain restart", gatewayQuota))
	for _, r := range l.runners {
		r.startBuilder(buildkitd)
	}
	t.Cleanup(func() {
		if t.Failed() {
			_, _ = l.gateway.try("dockchain pulls; dockchain gc --dry-run --to 0") // only for the log
		}
	})
	l.writeContexts(baseSize, "app amd64 arm64")
	l.runners[0].run("cosign generate-key-pair")
	return l
}

// startBuilder gives buildx a separate BuildKit daemon, as docker/setup-buildx-action does.
func (r runner) startBuilder(buildkitd string) {
	dir := r.t.TempDir()
	socket := filepath.Join(dir, "socket")
	args := slices.Concat(r.within, []string{
		buildkitd, "--root", dir, "--addr", "unix://" + socket, "--otel-socket-path", socket + ".otel",
		"--containerd-worker=false", "--oci-worker-net=host",
	})
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir, cmd.Env = dir, r.env
	sandbox.StartDaemon(r.t, cmd, func(context.Context) error {
		_, err := os.Stat(socket)
		return err
	})
	r.run("docker buildx create --use --bootstrap --driver remote unix://" + socket)
}

// newBuild returns the first lines of a job, which empty its builder and change the build context dir.
func (l *quotaLab) newBuild(dir string) string {
	l.builds++
	return fmt.Sprintf("docker buildx prune -af >/dev/null\nhead -c %d /dev/urandom >%s/own\n", buildSize, dir)
}

// awaitEvictable waits until the gateway could evict all but the given bytes. It evicts nothing.
//
// cosign reads a release without its layers. That looks like an unfinished pull, which protects the release for 30
// seconds. A real quota holds the builds of that time, but this one would not.
func (l *quotaLab) awaitEvictable(allBut int) {
	l.t.Helper()
	l.gateway.await(fmt.Sprintf("dockchain gc --dry-run --to 0 -o json | jq -e '.used | debug <= %d'", allBut))
}

// checkUsage fails the test if the gateway's files exceed its quota.
func (l *quotaLab) checkUsage() {
	l.t.Helper()
	out := l.gateway.run(`find "$DOCKCHAIN_HOME/blobs" -ignore_readdir_race -type f -printf '%s\n' | jq -s add`)
	used, err := strconv.Atoi(strings.TrimSpace(out))
	if err != nil || used > gatewayQuota {
		l.t.Fatalf("after %d builds the gateway stores %d bytes, %v; want at most %d", l.builds, used, err, gatewayQuota)
	}
	l.peak = max(l.peak, used)
}

// release runs a job that pushes tag, and records the digest that the pattern's group finds in its output.
func (l *quotaLab) release(tag, job, pattern string) (output string) {
	l.t.Helper()
	output = l.runners[0].run("set -e\n" + job)
	match := regexp.MustCompile(pattern).FindStringSubmatch(output)
	if match == nil {
		l.t.Fatalf("the job for %s printed nothing that matches %s", tag, pattern)
	}
	l.releases[tag] = match[1]
	l.checkUsage()
	return output
}

// runWorkflow releases a new build with the manual's workflow, and returns its output.
func (l *quotaLab) runWorkflow(tag string) string {
	l.t.Helper()
	return l.release(tag, l.newBuild("app")+l.workflow("acme/app", tag), `manifest for \S+:`+tag+`@(sha256:\w+)`)
}

// pushPlatforms runs the build jobs of Docker's recipe for several runners. They leave their digests in TAG.ARCH.json.
// See https://docs.docker.com/build/ci/github-actions/multi-platform/.
func (l *quotaLab) pushPlatforms(tag string) {
	l.t.Helper()
	build := func(arch string) string {
		return l.newBuild(arch) + l.login() + fmt.Sprintf(`
			docker buildx build --platform linux/%[1]s --metadata-file %[2]s.%[1]s.json --tag %[3]s/acme/app \
				--output type=image,push-by-digest=true,name-canonical=true,push=true %[1]s`, arch, tag, l.host)
	}
	l.stage(build("amd64"), build("arm64"))
	l.checkUsage()
}

// merge runs the last job of that recipe.
func (l *quotaLab) merge(tag string) {
	l.t.Helper()
	job := fmt.Sprintf(`docker buildx imagetools create --tag %[1]s/acme/app:%[2]s \
		$(jq -r '"%[1]s/acme/app@" + ."containerimage.digest"' %[2]s.*.json)`, l.host, tag)
	l.release(tag, job, `pushing (sha256:\w+) to \S+:`+tag)
}

// The manual's workflow and Docker's recipe for several runners take turns, until they have pushed ten times the quota.
func TestGatewayStaysWithinQuota(t *testing.T) {
	t.Parallel()
	// A sandbox discards what it compiles, so this comes first.
	buildkitd := tool.BuildIn(t, "testnet/buildkit", "BuildKit", "github.com/moby/buildkit/cmd/buildkitd").Path
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newQuotaLab(t, buildkitd)
	began := time.Now()
	l.runWorkflow("first")
	l.pushPlatforms("late") // these are soon the oldest files on the gateway, and must outlast all other builds
	for i := 0; l.builds*buildSize < 10*gatewayQuota; i++ {
		workflow, recipe := fmt.Sprint("workflow-", i), fmt.Sprint("recipe-", i)
		l.awaitEvictable(gatewayQuota - 4*buildSize)                 // three builds, and their manifests
		wantOutput(t, l.runWorkflow(workflow), "extracting sha256:") // the base comes from the build cache
		l.pushPlatforms(recipe)
		l.merge(recipe)
	}
	l.merge("late")
	t.Logf("%d builds of %d releases sent %d bytes in %s; peak usage: %d of %d bytes", l.builds, len(l.releases),
		l.runners[0].place.Sent()+l.runners[1].place.Sent(), time.Since(began).Round(time.Second), l.peak, gatewayQuota)

	// Only the current build cache must stay. Even a manifest left over from each build would fill the quota some day.
	const overhead = 10_000
	l.awaitEvictable(baseSize + buildSize + overhead)

	l.gateway.run(`dockchain stop && rm -r "$DOCKCHAIN_HOME"`)
	keeper := l.machines["The server"]
	const repository = "localhost:5000/alice/acme/app"
	for tag, want := range l.releases {
		got := keeper.run(fmt.Sprintf(`rm -rf pulled
			skopeo copy -q --all --src-tls-verify=false --digestfile digest docker://%s:%s dir:pulled && cat digest`, repository, tag))
		if got != want {
			t.Errorf("the keeper has %s as %s, want %s", got, tag, want)
		}
	}
	keeper.run("cosign verify --key cosign.pub --insecure-ignore-tlog=true " + repository + ":first")
	platforms := keeper.run("skopeo inspect --raw --tls-verify=false docker://" + repository + ":late" +
		` | jq -r '[.manifests[].platform.architecture] | sort | join(" ")'`)
	wantOutput(t, platforms, "amd64 arm64 unknown unknown") // each platform has its provenance
}
