package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// A workstation is a node in a downloadLab, and a shell beside it. A friend's node is its only peer.
type workstation struct {
	*downloadLab
	node, friend *nodeProcess
	engine       *labMachine // its Docker, or nil
	dir          string      // the shell's working directory
	env          []string
	cached       []*cloudImage
	tries        int
}

// prelude defines the functions that jobs can use.
const prelude = `set -eo pipefail
friend() { dockchain --home "$FRIEND_HOME" "$@"; }
known() { for _ in {1..100}; do dockchain show "$1" && return; sleep 0.1; done; false; }
caught_up() {
	for _ in {1..100}; do
		[ "$(dockchain ledger log "$FRIEND" | wc -l)" = "$(friend ledger log me | wc -l)" ] && return; sleep 0.1
	done; false
}
copy() { skopeo --insecure-policy copy --preserve-digests --src-tls-verify=false --dest-tls-verify=false "$@"; }
push() { copy "oci:$1" "docker://$REGISTRY/$2"; }
page() {
	curl -sS --fail-with-body --unix-socket "$SOCKET" -X "$1" ${3:+--json "$3"} "http://localhost/api/v1/$2" |
		awk '{print} /^\{"error"/ {exit 1}'
}
`

// addContainers makes the network interfaces of a Docker host with four networks and twenty containers.
const addContainers = `
for i in 0 1 2 3; do ip link add br$i up type bridge; ip address add 172.2$i.0.1/16 dev br$i; done
for i in {1..10}; do ip link add veth$i up master br$((i % 4)) type veth peer name peer$i; done`

// startWorkstation starts a node with that many images, of which half are cached and half are its own releases.
func (l *downloadLab) startWorkstation(images int, engine *labMachine) *workstation {
	w := &workstation{downloadLab: l, engine: engine, dir: l.t.TempDir()}
	w.node, w.friend = w.startNode(l.t.TempDir()), w.startNode(l.t.TempDir())
	l.t.Cleanup(func() { mesh{w.node, w.friend}.kill() })
	l.check(w.node.dial(l.t.Context(), w.friend))
	l.check(os.Symlink(l.r.binary, filepath.Join(w.dir, "dockchain")))
	l.check(os.WriteFile(filepath.Join(w.dir, "passphrase"), []byte("a passphrase for the backup\n"), 0o600))

	var g errgroup.Group
	g.SetLimit(4)
	base := randomLayer(l.t, "gzip", 2000)
	for i := range images / 2 {
		w.cached = append(w.cached, l.push(2, 2000))
		layout := testnet.Image{Blobs: []testnet.Blob{base, randomLayer(l.t, "gzip", 2000)}}.Lay(l.t)
		req := api.PublishRequest{Source: "oci:" + layout.Dir, As: fmt.Sprintf("me/app%d:1", i)}
		if i%10 == 1 {
			req.Readme = "# App"
		}
		g.Go(func() error {
			_, err := w.node.Publish(l.t.Context(), req, nil)
			return err
		})
	}
	l.check(g.Wait())
	w.pullCached()

	first, err := w.friend.Publish(l.t.Context(), api.PublishRequest{Source: "oci:" + w.newLayout(), As: "me/a:1"}, nil)
	l.check(err)
	w.env = []string{
		"PATH=" + w.dir + ":" + os.Getenv("PATH"),
		"FLAGS=" + strings.Join(w.flags(), " "),
		"FRIEND=" + first.Author,
		"CACHED=" + w.cached[0].name(),
		"CACHED_DIGEST=" + cloudHost + "/" + w.cached[0].repo + "@" + w.cached[0].root.String(),
	}
	return w
}

func (w *workstation) flags() []string {
	return []string{
		"--network", w.r.network, "--work", "16", "--log-level", "warn", "--keep-free", "1GB", "--gc-settle", "1ms",
		"--mdns=false", "--port-mapping=false", "--find-peers=false", "--mainline-dht=false",
		"--registry", "127.0.0.1:0", "--api", "127.0.0.1:0", "--bittorrent", "0.0.0.0:0", "--peer", "/ip4/0.0.0.0/tcp/0",
	}
}

// prefix runs a command in the lab, where it finds no Docker but the workstation's.
func (w *workstation) prefix() []string {
	if w.engine == nil {
		return w.within()
	}
	return append(w.within(), "DOCKER_HOST=unix://"+w.engine.Root()+"/run/docker.sock")
}

func (w *workstation) startNode(home string) *nodeProcess {
	w.check(os.MkdirAll(filepath.Join(home, "data"), 0o700))
	w.check(postponeScrub(filepath.Join(home, "data")))
	n, err := w.r.runNode(w.t.Context(), endpoint{exec: w.prefix()}, home, w.flags()...)
	w.check(err)
	return n
}

// pullCached pulls all cached images through the node.
func (w *workstation) pullCached() {
	var g errgroup.Group
	g.SetLimit(16)
	for _, img := range w.cached {
		g.Go(func() error { return w.pull(w.node, img) })
	}
	w.check(g.Wait())
}

func (w *workstation) newLayout() string {
	return testnet.Image{Blobs: []testnet.Blob{randomLayer(w.t, "gzip", 2000)}}.Lay(w.t).Dir
}

// shell runs a line of bash, and returns its CPU seconds. The line has the functions of prelude, and these variables:
//
//	N, NEW                     a number and a small layout, both new in each try
//	CACHED, CACHED_DIGEST      a cached image, by tag and by digest
//	FRIEND                     the friend's author
//	REGISTRY, FRIEND_REGISTRY  the addresses of the nodes' registries
//	FLAGS                      the node's flags
func (w *workstation) shell(line string, env ...string) (float64, error) {
	if line == "" {
		return 0, nil
	}
	script := prelude + "TIMEFORMAT='%3U %3S'; time {\n" + line + "\n} >output 2>errors"
	args := append(w.prefix(), "bash", "-c", script)
	cmd := exec.CommandContext(w.t.Context(), args[0], args[1:]...)
	cmd.Dir = w.dir
	cmd.Env = slices.Concat(w.r.nodeEnv(w.node.home), w.env, env, []string{
		"LC_ALL=C",
		"DOCKCHAIN_HOME=" + filepath.Join(w.node.home, "data"),
		"SOCKET=" + w.node.addresses.Socket,
		"REGISTRY=" + w.node.addresses.Registry,
		"FRIEND_HOME=" + filepath.Join(w.friend.home, "data"),
		"FRIEND_REGISTRY=" + w.friend.addresses.Registry,
	})
	times, err := cmd.CombinedOutput()
	if err != nil {
		output, _ := os.ReadFile(filepath.Join(w.dir, "output")) // both only add to the error
		errs, _ := os.ReadFile(filepath.Join(w.dir, "errors"))
		return 0, fmt.Errorf("%s: %w\n%s%s%s", line, err, times, output[max(0, len(output)-400):], errs)
	}
	var user, system float64
	_, err = fmt.Sscan(string(times), &user, &system)
	return user + system, err
}

// run runs a line that must succeed.
func (w *workstation) run(line string) {
	_, err := w.shell(line)
	w.check(err)
}

// settledCPU returns the CPU seconds of the node and Docker once they pause, so that deferred work counts.
func (w *workstation) settledCPU() float64 {
	const pause, maxShare, maxPauses = 25 * time.Millisecond, 0.04, 400
	read := func() float64 {
		if w.engine == nil {
			return w.cpu(mesh{w.node})
		}
		return w.cpu(mesh{w.node}) + w.engine.cpu(w.t)
	}
	used := read()
	for i := 0; i < maxPauses && retry.Sleep(w.t.Context(), pause); i++ {
		before := used
		used = read()
		if used-before < maxShare*pause.Seconds() {
			break
		}
	}
	return used
}

// try runs a job once, and returns its CPU time in milliseconds.
func (w *workstation) try(j job) (float64, error) {
	w.tries++
	env := []string{fmt.Sprint("N=", w.tries), "NEW=" + w.newLayout()}
	if _, err := w.shell(j.before, env...); err != nil {
		return 0, err
	}
	daemons := w.settledCPU
	if j.needsStop {
		w.check(w.r.stopNode(w.node))
		daemons = func() float64 { return 0 }
		defer func() { w.node = w.startNode(w.node.home) }()
	}
	before := daemons()
	used, err := w.shell(j.line, env...)
	if err != nil {
		return 0, err
	}
	if j.isRequest {
		used = 0
	}
	used += daemons() - before
	_, err = w.shell(j.after, env...)
	return 1e3 * used, err
}

// measure adds the least of some tries to a series. It stops early once they have used two seconds. A job that fails
// does not end the others.
func (w *workstation) measure(name string, j job, tries int) {
	var all []float64
	for sum := 0.0; len(all) < tries && sum < 2000; {
		used, err := w.try(j)
		if err != nil {
			w.t.Errorf("%s: %v", name, err)
			return
		}
		all = append(all, used)
		sum += used
	}
	w.r.logf("%s: %.1f ms", name, slices.Min(all))
	w.samples.add(name, slices.Min(all))
}
