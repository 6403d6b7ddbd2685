//go:build e2e

package network

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
	"github.com/dockchains/dockchain/testnet/netns"
)

// A siteLab is a local network with a node and a client at each place, and Debian's
// docker-registry outside.
type siteLab struct {
	*roadLab
	desks []*siteDesk
	gate  *testnet.Gate
	host  string // of the registry
	seed  uint64
	team  bool // the registry gives nothing without a login, and the nodes are a site with a secret
}

type siteDesk struct {
	*testnet.Process
	place  *netns.Place
	client tool.Client
	home   string
	before int64 // fetched before an image
}

// newSiteLab starts the nodes as people do, but for what a test needs, and waits until they
// found each other.
func newSiteLab(t *testing.T, nodes int) *siteLab { return openSiteLab(t, nodes, false) }

// newTeamLab does so with a registry that wants a login, which all nodes have, and a site with a secret.
func newTeamLab(t *testing.T, nodes int) *siteLab { return openSiteLab(t, nodes, true) }

func openSiteLab(t *testing.T, nodes int, team bool) *siteLab {
	t.Helper()
	skopeo := tool.New(t, "skopeo")
	l := &siteLab{roadLab: newRoadLab(t), team: team}
	place := func(p *netns.Place, err error) *netns.Place {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	outside := place(l.Public(netns.Link{}))
	l.host = outside.Addr.String()
	auth := ""
	if team {
		auth = registryUsers(t)
	}
	l.gate = &testnet.Gate{To: fixture.ServeDockerRegistry(t, t.TempDir(), auth)}
	listener, err := outside.Listen(l.host + ":80")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: l.gate, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // until it is closed
	t.Cleanup(func() { _ = server.Close() })
	first := place(l.Home(netns.Cone, netns.Link{}))
	for i := range nodes {
		d := &siteDesk{place: first, home: testnet.Home(t)}
		if i > 0 {
			d.place = place(first.Neighbour())
		}
		line := append(d.place.Within(), skopeo.Path, "--insecure-policy")
		d.client = tool.New(t, line[0], line[1:]...)
		l.desks = append(l.desks, d)
		l.launch(d)
	}
	l.await(l.desks...)
	return l
}

// launch starts the node of a desk.
func (l *siteLab) launch(d *siteDesk) {
	l.t.Helper()
	config := filepath.Join(filepath.Dir(d.home), "config.toml")
	if err := os.WriteFile(config, fmt.Appendf(nil, "[upstream]\ninsecure = [%q]\n", l.host), 0o600); err != nil {
		l.t.Fatal(err)
	}
	within, args := d.place.Within(), []string{"--config", config, "--mdns", "--registry", "127.0.0.1:5000", "--log-level", "info"}
	if l.team {
		dir := filepath.Dir(d.home)
		secret := filepath.Join(dir, "secret")
		for file, text := range map[string]string{secret: "what only this team knows", filepath.Join(dir, "config.json"): dockerLogin(l.host)} {
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				l.t.Fatal(err)
			}
		}
		within, args = append(within, "env", "DOCKER_CONFIG="+dir), append(args, "--site", "team", "--site-secret", secret)
	}
	d.Process = testnet.LaunchWithin(l.t, within, l.bin, d.home, args...)
}

// await waits until nodes serve, and are connected to all others.
func (l *siteLab) await(nodes ...*siteDesk) {
	l.t.Helper()
	for _, d := range nodes {
		d.AwaitReady()
	}
	for _, d := range nodes {
		testnet.AwaitNil(l.t, "a node to find its neighbours", func() error {
			peers, err := d.Peers(l.t.Context())
			near := 0
			for _, p := range peers {
				if p.Connected && p.Near && (!l.team || p.Site == "member") {
					near++
				}
			}
			if err == nil && near < len(l.desks)-1 {
				err = fmt.Errorf("it has %d of %d", near, len(l.desks)-1)
			}
			return err
		})
	}
}

// image is a new one that only the registry has.
func (l *siteLab) image(layers ...int64) *siteImage {
	l.t.Helper()
	l.seed++
	return l.push(testnet.Image{Seed: 700 + l.seed, Layers: layers}.Lay(l.t))
}

// push gives the registry an image, which counts anew from then on.
func (l *siteLab) push(layout *testnet.Layout) *siteImage {
	l.t.Helper()
	l.seed++
	i := &siteImage{Layout: layout, name: fmt.Sprintf("org/app%d", l.seed)}
	tool.New(l.t, "skopeo", "--insecure-policy").Must("copy", "--preserve-digests", "--dest-tls-verify=false", "--dest-creds=alice:secret", "oci:"+layout.Dir, "docker://"+l.gate.To+"/"+i.name+":1")
	for _, size := range layout.Blobs {
		i.size += size
	}
	l.gate.Reset()
	return i
}

type siteImage struct {
	*testnet.Layout
	name string
	size int64
}

func (i *siteImage) tag() string { return i.name + ":1" }

func (i *siteImage) pinned() string { return i.name + "@" + i.Root.Digest.String() }

// pull has the client of a desk pull through its node, and compares every byte.
func (l *siteLab) pull(ctx context.Context, d *siteDesk, i *siteImage, name string) error {
	dir, err := os.MkdirTemp(filepath.Dir(d.home), "pulled-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	ctx, cancel := context.WithTimeout(ctx, testnet.Patience)
	defer cancel()
	out, err := d.client.Run(ctx, "copy", "--preserve-digests", "--src-tls-verify=false", "docker://localhost:5000/"+l.host+"/"+name, "oci:"+dir+":x")
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return i.Whole(dir)
}

// pullAll has several pull at the same moment.
func (l *siteLab) pullAll(ctx context.Context, desks []*siteDesk, i *siteImage) {
	l.t.Helper()
	var wg sync.WaitGroup
	for n, d := range desks {
		wg.Go(func() {
			if err := l.pull(ctx, d, i, i.tag()); err != nil {
				l.t.Errorf("node %d of %d: %v", n+1, len(desks), err)
			}
		})
	}
	wg.Wait()
}

// awaitPull retries a pull that only a neighbour can serve. On a busy machine, that neighbour may answer too late.
func (l *siteLab) awaitPull(t *testing.T, d *siteDesk, i *siteImage, name string) {
	t.Helper()
	testnet.AwaitNil(t, "a pull of "+name, func() error { return l.pull(t.Context(), d, i, name) })
}

// fetcher waits until the registry gave a part of an image, and finds who got most of it.
func (l *siteLab) fetcher(i *siteImage) *siteDesk {
	l.t.Helper()
	testnet.Await(l.t, "a part of an image", func() bool { return l.gate.Counted().Blobs > i.size/3 })
	return slices.MaxFunc(l.desks, func(a, b *siteDesk) int { return int(l.fetched(a) - a.before - l.fetched(b) + b.before) })
}

func (l *siteLab) fetched(d *siteDesk) int64 {
	l.t.Helper()
	n, err := testnet.Metric(l.t.Context(), datadir.SocketPath(d.home), "dockchain_upstream_bytes_total")
	if err != nil {
		l.t.Fatal(err)
	}
	return int64(n)
}

// Pulls on a LAN succeed despite faults in the nodes and in the registry. Scenarios in package testnet check
// their time and traffic.
func TestSiteLab(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	nodes := 20
	if !testenv.Nightly() {
		nodes = 12
	}
	l := newSiteLab(t, nodes)
	ctx := t.Context() // each pull has its own deadline
	small := []int64{2 << 20, 1 << 20, 5000}

	t.Run("one after the other", func(t *testing.T) {
		i := l.image(small...)
		for n, d := range l.desks[:4] {
			if err := l.pull(ctx, d, i, i.tag()); err != nil {
				t.Errorf("node %d: %v", n+1, err)
			}
		}
	})
	t.Run("without the registry", func(t *testing.T) { l.withoutRegistry(ctx, t, l.image(small...)) })
	t.Run("who has it starts again", func(t *testing.T) {
		i := l.image(small...)
		if err := l.pull(ctx, l.desks[1], i, i.tag()); err != nil {
			t.Fatal(err)
		}
		l.desks[1].Stop()
		l.launch(l.desks[1])
		l.await(l.desks[1])
		l.gate.Fail(testnet.Status(http.StatusServiceUnavailable))
		defer l.gate.Fail(nil)
		l.awaitPull(t, l.desks[2], i, i.pinned())
	})
	t.Run("all at once", func(t *testing.T) {
		i := l.image(small...)
		l.pullAll(ctx, l.desks, i)
	})
	t.Run("the one who brings it is stopped", func(t *testing.T) {
		l.upset(ctx, t, l.image(3<<20), func(d *siteDesk) { d.Pause() })
	})
	t.Run("the one who brings it is killed", func(t *testing.T) {
		l.upset(ctx, t, l.image(3<<20), func(d *siteDesk) { d.Kill() })
	})
}

// withoutRegistry has nodes pull what only one neighbour has, however the registry fails.
func (l *siteLab) withoutRegistry(ctx context.Context, t *testing.T, i *siteImage) {
	if err := l.pull(ctx, l.desks[0], i, i.tag()); err != nil {
		t.Fatal(err)
	}
	defer l.gate.Fail(nil)
	for n, way := range []struct {
		name string
		fail http.Handler
	}{
		{"it limits", testnet.Status(http.StatusTooManyRequests)},
		{"it is broken", testnet.Status(http.StatusServiceUnavailable)},
		{"it is silent", testnet.Silence},
	} {
		l.gate.Fail(way.fail)
		t.Log(way.name)
		l.awaitPull(t, l.desks[0], i, i.tag())
		l.awaitPull(t, l.desks[n+1], i, i.pinned())
	}
}

// upset has all pull, and something happen to the one who brings the image.
func (l *siteLab) upset(ctx context.Context, t *testing.T, i *siteImage, happens func(*siteDesk)) {
	l.gate.SetRate(1 << 20)
	defer l.gate.SetRate(0)
	for _, d := range l.desks {
		d.before = l.fetched(d)
	}
	type pull struct {
		leave context.CancelFunc
		ended chan error
	}
	pulls := map[*siteDesk]pull{}
	for _, d := range l.desks {
		ctx, leave := context.WithCancel(ctx)
		defer leave()
		p := pull{leave, make(chan error, 1)}
		pulls[d] = p
		go func() { p.ended <- l.pull(ctx, d, i, i.tag()) }()
	}
	gone := l.fetcher(i)
	happens(gone)
	for n, d := range l.desks {
		if d == gone {
			continue
		}
		if err := <-pulls[d].ended; err != nil {
			t.Errorf("node %d: %v", n+1, err)
		}
	}
	pulls[gone].leave()
	<-pulls[gone].ended
	gone.Resume()
}
