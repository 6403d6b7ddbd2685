package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	nethttp "net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// An siteLab is one local network with a node at each desk, started as people do, and Debian's
// docker-registry outside, which counts what it gives and gives no more than officeRate.
type siteLab struct {
	r      *rig
	client string // asks for all layers at once, as Docker and containerd do
	lab    *netns.Lab
	router *netns.Place // the place of the first desk
	desks  []*siteHost
	hired  []*siteHost // later

	store  *registryServer // asked directly where nothing is measured
	gate   *testnet.Gate
	server *nethttp.Server
	host   string // of the registry, as nodes and clients name it
	images int
	isTeam bool // the registry wants a login, which all nodes have
}

// A siteHost has a node and a client.
type siteHost struct {
	*nodeProcess
	name   string
	place  *netns.Place
	before float64 // fetched before a rush
}

const (
	officeDesks = 20
	officeRate  = 3 * oneMB
	oras        = "oras"
)

func (r *rig) openSiteLab(ctx context.Context) (*siteLab, error) {
	return (&siteLab{r: r}).open(ctx, officeRate)
}

// open starts all nodes, with these flags.
func (o *siteLab) open(ctx context.Context, rate float64, args ...string) (_ *siteLab, err error) {
	r := o.r
	defer func() {
		if err != nil {
			o.close()
		}
	}()
	if o.client, err = r.build(ctx, "../clients", "oras.land/oras/cmd/oras", oras); err != nil {
		return nil, err
	}
	if o.lab, err = netns.New(); err != nil {
		return nil, fmt.Errorf("making a local network: %w; choose rows with -run", err)
	}
	if o.router, err = o.lab.Home(netns.Cone, netns.Link{}); err != nil {
		return nil, err
	}
	if err := o.openRegistry(ctx, rate); err != nil {
		return nil, err
	}
	for i := range officeDesks {
		place := o.router
		if i > 0 {
			if place, err = o.router.Neighbour(); err != nil {
				return nil, err
			}
		}
		o.desks = append(o.desks, &siteHost{name: fmt.Sprintf("desk-%d", i+1), place: place})
	}
	var g errgroup.Group
	for _, d := range o.desks {
		g.Go(func() error { return o.startNode(ctx, d, args...) })
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return o, o.awaitAll(ctx)
}

// openRegistry puts the registry at a public address, on the port that needs no naming.
func (o *siteLab) openRegistry(ctx context.Context, rate float64) (err error) {
	if o.store, err = o.r.startDebianRegistry(ctx, ""); err != nil {
		return err
	}
	place, err := o.lab.Public(netns.Link{})
	if err != nil {
		return err
	}
	o.host = place.Addr.String()
	l, err := place.Listen(o.host + ":80")
	if err != nil {
		return err
	}
	o.gate = &testnet.Gate{To: o.store.host}
	o.gate.SetRate(rate)
	o.server = &nethttp.Server{Handler: o.gate, ReadHeaderTimeout: time.Minute}
	if o.isTeam {
		o.server.Handler = behindLogin(o.gate)
	}
	go func() { _ = o.server.Serve(l) }() // until it is closed
	return nil
}

// startNode starts the node of a desk, with the flags that nodes have by themselves and these.
func (o *siteLab) startNode(ctx context.Context, d *siteHost, args ...string) error {
	home := filepath.Join(o.r.dir, d.name)
	if err := os.Mkdir(home, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	config := filepath.Join(home, "config.toml")
	if err := os.WriteFile(config, fmt.Appendf(nil, "[upstream]\ninsecure = [%q]\n", o.host), 0o600); err != nil {
		return err
	}
	at := endpoint{exec: d.place.Within()}
	if o.isTeam {
		dir, err := o.logIn(home)
		if err != nil {
			return err
		}
		at.exec = append(at.exec, "env", "DOCKER_CONFIG="+dir)
	}
	n, err := o.r.runNode(ctx, at, home, append([]string{"--config", config, "--log-level", "warn"}, args...)...)
	d.nodeProcess = n
	return err
}

// addNode starts a node at one more desk.
func (o *siteLab) addNode(ctx context.Context, args ...string) (*siteHost, error) {
	place, err := o.router.Neighbour()
	if err != nil {
		return nil, err
	}
	d := &siteHost{name: fmt.Sprintf("desk-%d", len(o.desks)+len(o.hired)+1), place: place}
	o.hired = append(o.hired, d)
	return d, o.startNode(ctx, d, args...)
}

// awaitAll waits until all nodes have found each other.
func (o *siteLab) awaitAll(ctx context.Context) error {
	began := time.Now()
	for _, d := range o.desks {
		if err := o.r.awaitPeers(ctx, d.nodeProcess, len(o.desks)-1); err != nil {
			return fmt.Errorf("finding %d neighbours: %w", len(o.desks)-1, err)
		}
	}
	o.r.logf("%d nodes found each other %.1f s after the last had started", len(o.desks), time.Since(began).Seconds())
	return nil
}

func (o *siteLab) close() {
	for _, d := range slices.Concat(o.desks, o.hired) {
		if d.nodeProcess != nil {
			d.resume()
			d.remove()
		}
	}
	if o.server != nil {
		_ = o.server.Close()
	}
	if o.store != nil {
		o.store.remove()
	}
	if o.lab != nil {
		if err := o.lab.Close(); err != nil {
			fmt.Fprintln(os.Stderr, "bench: taking a network away:", err)
		}
	}
}

// A sample is an image that only the registry has.
type sample struct {
	imageDir
	name string // in the registry, with its tag
}

func (s sample) repo() string { return strings.TrimSuffix(s.name, ":1") }

func (o *siteLab) newSample(ctx context.Context, layers int, size int64) (s sample, err error) {
	o.images++
	s.name = fmt.Sprintf("me/sample-%d:1", o.images)
	if s.imageDir, err = makeImage(filepath.Join(o.r.dir, "sample"), layers, size); err != nil {
		return s, err
	}
	defer os.RemoveAll(s.path)
	return s, pushLayout(ctx, s.imageDir, "http://"+o.store.host+"/v2/"+s.repo()+"/")
}

// pull has a desk's client pull through its node.
func (o *siteLab) pull(ctx context.Context, d *siteHost, s sample) (seconds float64, err error) {
	return o.copy(ctx, d, "localhost:5000/"+o.host+"/"+s.name)
}

// pullAlone has it ask the registry, as if there was no node.
func (o *siteLab) pullAlone(ctx context.Context, d *siteHost, s sample) (seconds float64, err error) {
	return o.copy(ctx, d, o.host+"/"+s.name)
}

func (o *siteLab) copy(ctx context.Context, d *siteHost, from string) (seconds float64, err error) {
	dir, err := os.MkdirTemp(o.r.dir, "pulled-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	line := append(d.place.Within(), o.client, "copy", "--from-plain-http", "--to-oci-layout", from, filepath.Join(dir, "image")+":1")
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Env = append(os.Environ(), "HOME="+dir)
	began := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%s: %w: %s", oras, err, strings.TrimSpace(string(out)))
	}
	return time.Since(began).Seconds(), nil
}

// client asks from a desk, as a program there would.
func (d *siteHost) client() *nethttp.Client {
	return &nethttp.Client{Transport: &nethttp.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return d.place.DialContext(ctx, network, address)
		},
	}}
}
