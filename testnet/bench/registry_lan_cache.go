package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	nethttp "net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	// servedMachines is the number of machines without a node that concurrently pull an image of servedImage bytes in
	// servedLayers layers.
	servedMachines = 10
	servedImage    = 1000 * oneMB
	servedLayers   = 10
	// servedPulls is the number of concurrent full pulls after the node has cached the image.
	servedPulls = 200
)

// servedRows returns the benchmark rows that compare a node serving other machines on its LAN with docker-registry as
// a pull-through cache.
func servedRows() []plannedRow {
	words := fmt.Sprintf("%d machines without a node pull %d MB at once through one", servedMachines, servedImage/oneMB)
	row := func(name, what, unit, of string, a *aim, digits int) plannedRow {
		return plannedRow{
			name: "served/" + name, what: what, unit: unit, ours: "served/" + ours + "/" + of, aim: a, digits: digits,
			who: debianRegistry + " as a cache", peer: "served/" + debianRegistry + "/" + of,
		}
	}
	return []plannedRow{
		row("time", words+", until all have it", seconds, "time", &aim{ratio: true, bound: 1}, 1),
		row("copies", "the same: downloaded from the registry", copiesSent, "copies", &aim{bound: 1.1}, 2),
		{
			name: "served/failed", what: fmt.Sprintf("then %d more pulls at once: failed", servedPulls), unit: "pulls",
			ours: "served/" + ours + "/failed", aim: &aim{bound: 1},
		},
		{name: "served/rss", what: "the same, peak memory of the node", unit: memory, ours: "served/" + ours + "/peak", aim: &aim{bound: 300}},
	}
}

// A cacheLab is a simulated LAN with an upstream registry, a cache, and the machines that pull through the cache.
type cacheLab struct {
	r        *rig
	lab      *netns.Lab
	at       *netns.Place // network namespace of the cache
	machines []*nethttp.Client
	store    *registryServer
	gate     *testnet.Gate
	server   *nethttp.Server
	host     string // host of the upstream registry
}

// served alternately measures dockchain and docker-registry as a cache for a LAN, each starting empty.
func (r *rig) served(ctx context.Context, s series) error {
	c, err := r.openCacheLab(ctx)
	if err != nil {
		return err
	}
	defer c.close()
	img, err := makeImage(filepath.Join(r.dir, "served"), servedLayers, r.scaled(servedImage))
	if err != nil {
		return err
	}
	defer os.RemoveAll(img.path)
	if err := pushLayout(ctx, img, "http://"+c.store.host+"/v2/org/app/"); err != nil {
		return fmt.Errorf("pushing: %w", err)
	}
	for round := range min(r.rounds, registryRounds) {
		order := []string{ours, debianRegistry}
		for i := range order {
			who := order[(round+i)%len(order)]
			if err := c.pulls(ctx, who, img, s); err != nil {
				return fmt.Errorf("%s: %w", who, err)
			}
		}
	}
	return nil
}

func (r *rig) openCacheLab(ctx context.Context) (_ *cacheLab, err error) {
	c := &cacheLab{r: r}
	defer func() {
		if err != nil {
			c.close()
		}
	}()
	if c.lab, err = netns.New(); err != nil {
		return nil, fmt.Errorf("making a local network: %w; choose rows with -run", err)
	}
	if c.at, err = c.lab.Home(netns.Cone, netns.Link{}); err != nil {
		return nil, err
	}
	if c.store, err = r.startDebianRegistry(ctx, ""); err != nil {
		return nil, err
	}
	place, err := c.at.Neighbour()
	if err != nil {
		return nil, err
	}
	c.host = place.Inside.String()
	l, err := place.Listen(c.host + ":80")
	if err != nil {
		return nil, err
	}
	c.gate = &testnet.Gate{To: c.store.host}
	c.server = &nethttp.Server{Handler: c.gate, ReadHeaderTimeout: time.Minute}
	go func() { _ = c.server.Serve(l) }() // until it is closed
	for range servedMachines {
		place, err := c.at.Neighbour()
		if err != nil {
			return nil, err
		}
		c.machines = append(c.machines, &nethttp.Client{Transport: &nethttp.Transport{DialContext: place.DialContext}})
	}
	return c, nil
}

func (c *cacheLab) close() {
	for _, m := range c.machines {
		m.CloseIdleConnections()
	}
	if c.server != nil {
		_ = c.server.Close()
	}
	if c.store != nil {
		c.store.remove()
	}
	if c.lab != nil {
		if err := c.lab.Close(); err != nil {
			fmt.Fprintln(os.Stderr, "bench: removing the simulated network:", err)
		}
	}
}

// pulls starts an empty cache and measures all machines pulling img through it at once. who selects the cache program:
// dockchain or docker-registry. The samples go to s.
func (c *cacheLab) pulls(ctx context.Context, who string, img imageDir, s series) error {
	d, base, err := c.start(ctx, who)
	if err != nil {
		return err
	}
	defer d.remove()
	if err := c.r.warm.settle(); err != nil {
		return err
	}
	c.gate.Reset()
	var g errgroup.Group
	began := time.Now()
	for _, m := range c.machines {
		g.Go(func() error {
			if err := getBy(ctx, m, base+"manifests/1"); err != nil {
				return err
			}
			return each(img.layers, func(name string) error { return getBy(ctx, m, base+"blobs/sha256:"+name) })
		})
	}
	if err := g.Wait(); err != nil {
		return d.failure(err)
	}
	took, copies := time.Since(began).Seconds(), float64(c.gate.Counted().Blobs)/float64(img.size)
	s.add("served/"+who+"/time", took)
	s.add("served/"+who+"/copies", copies)
	c.r.logf("served, %s: %.1f s, %.2f copies", who, took, copies)
	if who == ours {
		c.rush(ctx, d, base, img, s)
	}
	return nil
}

// rush runs servedPulls concurrent pulls of a cached image, and records the failures and the node's peak memory.
func (c *cacheLab) rush(ctx context.Context, d *registryServer, base string, img imageDir, s series) {
	var failed atomic.Int64
	var wg sync.WaitGroup
	began := time.Now()
	for i := range servedPulls {
		wg.Go(func() {
			m := c.machines[i%len(c.machines)]
			err := getBy(ctx, m, base+"manifests/1")
			for _, name := range img.layers {
				if err == nil {
					err = getBy(ctx, m, base+"blobs/sha256:"+name)
				}
			}
			if err != nil {
				failed.Add(1)
				c.r.logf("served, a pull of %d: %v", servedPulls, err)
			}
		})
	}
	wg.Wait()
	s.add("served/"+ours+"/failed", float64(failed.Load()))
	if peak, err := d.statusBytes("VmHWM"); err == nil {
		s.add("served/"+ours+"/peak", float64(peak)/1e6)
	}
	c.r.logf("served, %d pulls at once: %.1f s, %d failed", servedPulls, time.Since(began).Seconds(), failed.Load())
}

// start starts an empty pull-through cache, and returns it with the API URL of the test repository. who selects the
// program: dockchain or docker-registry.
func (c *cacheLab) start(ctx context.Context, who string) (*registryServer, string, error) {
	at := endpoint{exec: c.at.Within(), ip: c.at.Inside.String()}
	if who == debianRegistry {
		d, err := c.r.startDebianRegistryAt(ctx, at, at.ip+":5000", "http://"+c.host, c.machines[0])
		return d, "http://" + at.ip + ":5000/v2/org/app/", err
	}
	home, err := os.MkdirTemp(c.r.dir, "served-node-")
	if err != nil {
		return nil, "", err
	}
	config := filepath.Join(home, "config.toml")
	if err := os.WriteFile(config, fmt.Appendf(nil, "[upstream]\ninsecure = [%q]\n", c.host), 0o600); err != nil {
		return nil, "", err
	}
	n, err := c.r.runNode(ctx, at, home, "--config", config, "--log-level", "warn", "--serve", "private",
		"--find-peers=false", "--mainline-dht=false", "--port-mapping=false")
	if err != nil {
		return nil, "", err
	}
	return &registryServer{n.process, at.ip + ":5000", n.remove}, "http://" + at.ip + ":5000/v2/" + c.host + "/org/app/", nil
}

// getBy downloads url with client and discards the body. It fails unless the status is 200 and the body is complete.
func getBy(ctx context.Context, client *nethttp.Client, url string) error {
	req, err := nethttp.NewRequestWithContext(ctx, nethttp.MethodGet, url, nethttp.NoBody)
	if err != nil {
		return err
	}
	req.Header.Set("Accept", acceptManifests)
	res, err := client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != nethttp.StatusOK {
		return errors.New(res.Status)
	}
	n, err := io.Copy(io.Discard, res.Body)
	if err == nil && n != res.ContentLength && res.ContentLength >= 0 { // -1 if the response was compressed
		err = io.ErrUnexpectedEOF
	}
	return err
}
