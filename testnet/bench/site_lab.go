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

// A siteLab is a simulated LAN whose hosts each run a node with default settings. An external docker-registry sits
// behind a proxy that counts and rate-limits its traffic.
type siteLab struct {
	r          *rig
	client     string // path of oras, which downloads layers in parallel like Docker and containerd
	lab        *netns.Lab
	router     *netns.Place // network namespace of the first host
	hosts      []*siteHost
	extraHosts []*siteHost // hosts added by addNode

	store  *registryServer // the registry itself; setup uses it to bypass the counting proxy
	gate   *testnet.Gate
	server *nethttp.Server
	host   string // the registry's host in image names
	images int
	isTeam bool // the registry requires a login, which all nodes have
}

// A siteHost is a machine in a siteLab, which runs a node and a registry client.
type siteHost struct {
	*nodeProcess
	name   string
	place  *netns.Place
	before float64 // bytes fetched from registries before the current measurement
}

const (
	siteHosts  = 20
	officeRate = 3 * oneMB
	oras       = "oras"
)

func (r *rig) openSiteLab(ctx context.Context) (*siteLab, error) {
	return (&siteLab{r: r}).open(ctx, officeRate)
}

// open creates the LAN and a registry limited to rate bytes per second, and starts all nodes with the flags args.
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
	for i := range siteHosts {
		place := o.router
		if i > 0 {
			if place, err = o.router.Neighbour(); err != nil {
				return nil, err
			}
		}
		o.hosts = append(o.hosts, &siteHost{name: fmt.Sprintf("desk-%d", i+1), place: place})
	}
	var g errgroup.Group
	for _, d := range o.hosts {
		g.Go(func() error { return o.startNode(ctx, d, args...) })
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return o, o.awaitAll(ctx)
}

// openRegistry starts the rate-limited registry on port 80 of a simulated public address.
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

// startNode starts the node of host d with default settings plus args.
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

// addNode adds a host to the LAN and starts its node.
func (o *siteLab) addNode(ctx context.Context, args ...string) (*siteHost, error) {
	place, err := o.router.Neighbour()
	if err != nil {
		return nil, err
	}
	d := &siteHost{name: fmt.Sprintf("desk-%d", len(o.hosts)+len(o.extraHosts)+1), place: place}
	o.extraHosts = append(o.extraHosts, d)
	return d, o.startNode(ctx, d, args...)
}

// awaitAll waits until all nodes have found each other.
func (o *siteLab) awaitAll(ctx context.Context) error {
	began := time.Now()
	for _, d := range o.hosts {
		if err := o.r.awaitPeers(ctx, d.nodeProcess, len(o.hosts)-1); err != nil {
			return fmt.Errorf("finding %d neighbours: %w", len(o.hosts)-1, err)
		}
	}
	o.r.logf("%d nodes found each other %.1f s after the last had started", len(o.hosts), time.Since(began).Seconds())
	return nil
}

func (o *siteLab) close() {
	for _, d := range slices.Concat(o.hosts, o.extraHosts) {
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
			fmt.Fprintln(os.Stderr, "bench: removing the simulated network:", err)
		}
	}
}

// A sample is a test image that was pushed to the registry and that no node has cached yet.
type sample struct {
	imageDir
	name string // repository and tag in the registry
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

// pull times a pull of s on host d through that host's node.
func (o *siteLab) pull(ctx context.Context, d *siteHost, s sample) (seconds float64, err error) {
	return o.copy(ctx, d, "localhost:5000/"+o.host+"/"+s.name)
}

// pullAlone times a pull of s on host d directly from the registry, bypassing the node.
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

// client returns an HTTP client that dials from the host's network namespace.
func (d *siteHost) client() *nethttp.Client {
	return &nethttp.Client{Transport: &nethttp.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return d.place.DialContext(ctx, network, address)
		},
	}}
}
