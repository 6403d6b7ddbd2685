package main

import (
	"context"
	"fmt"
	nethttp "net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

const (
	slowPeersImage  = 60 * oneMB
	slowPeersLayers = 3
	slowPeersRate   = 10 * oneMB // upload rate of the registry, in bytes per second
)

// A peerMix is a set of peers that have a registry's image, and of nodes that pull it.
type peerMix struct {
	name, what string
	strangers  []int64 // upload rates of the peers that released the image, in bytes per second
	neighbours []int64 // upload rates of the LAN nodes that cached the image, in bytes per second
	pullers    int
}

func peerMixes() []peerMix {
	return []peerMix{
		{"stranger", "a stranger with 0.2 MB/s has it", []int64{200e3}, nil, 1},
		{"strangers", "strangers with 0.05, 1 and 5 MB/s have it", []int64{50e3, 1e6, 5e6}, nil, 1},
		{"mixed", "a stranger and two neighbours with 0.2 to 2 MB/s have it", []int64{200e3}, []int64{200e3, 2e6}, 1},
		{"site", "six neighbours pull; a stranger with 1 MB/s has it", []int64{1e6}, nil, 6},
	}
}

// slowPeersRows returns the benchmark rows that compare a pull among slow peers with a pull from the registry alone.
func slowPeersRows() (rows []plannedRow) {
	for _, m := range peerMixes() {
		name := "slow-peers/" + m.name
		rows = append(rows, plannedRow{
			name:   name,
			what:   fmt.Sprintf("%d MB, registry of %d MB/s: %s", slowPeersImage/oneMB, slowPeersRate/oneMB, m.what),
			unit:   seconds,
			ours:   name + "/" + ours,
			who:    "one pull without a node",
			peer:   name + "/" + alone,
			aim:    &aim{ratio: true, bound: 1.2},
			digits: 2,
		})
	}
	return append(rows, plannedRow{
		name:   "slow-peers/site/copies",
		what:   "the same, downloaded from the registry",
		unit:   copiesSent,
		ours:   "slow-peers/site/copies",
		aim:    &aim{bound: 1.1},
		digits: 2,
	})
}

// slowPeersLab is a rate-limited registry with one image, and the nodes of one measurement.
type slowPeersLab struct {
	r     *rig
	img   imageDir
	gate  *testnet.Gate
	host  string // host:port of the rate-limiting proxy in front of the registry
	nodes []*nodeProcess
}

func (r *rig) slowPeers(ctx context.Context, plan []plannedRow, s series) error {
	store, err := r.startDebianRegistry(ctx, "")
	if err != nil {
		return err
	}
	defer store.remove()
	img, err := makeImage(filepath.Join(r.dir, "slow-peers"), slowPeersLayers, r.scaled(slowPeersImage))
	if err != nil {
		return err
	}
	defer os.RemoveAll(img.path)
	if err := pushLayout(ctx, img, "http://"+store.host+"/v2/me/app/"); err != nil {
		return err
	}
	gate := &testnet.Gate{To: store.host}
	server := httptest.NewServer(gate)
	defer server.Close()
	for _, m := range peerMixes() {
		if !needs(plan, "slow-peers/"+m.name) {
			continue
		}
		for range r.rounds {
			lab := &slowPeersLab{r: r, img: img, gate: gate, host: server.Listener.Addr().String()}
			if err := lab.measure(ctx, m, s); err != nil {
				return fmt.Errorf("%s: %w", m.name, err)
			}
		}
	}
	return nil
}

func (l *slowPeersLab) measure(ctx context.Context, m peerMix, s series) error {
	defer func() {
		for _, n := range l.nodes {
			n.remove()
		}
	}()
	l.gate.SetRate(0)
	if err := l.startHolders(ctx, m); err != nil {
		return err
	}
	var repos []string
	for range m.pullers {
		n, err := l.startNode(ctx)
		if err != nil {
			return err
		}
		err = await(ctx, n.process, func() (bool, error) {
			_, found, err := n.Search(ctx, api.SearchRequest{Query: "app"})
			return found > 0, err
		})
		if err != nil {
			return err
		}
		repos = append(repos, l.repoAt(n))
	}
	l.gate.SetRate(slowPeersRate)
	direct, err := l.pull(ctx, "http://"+l.host+"/v2/me/app")
	if err != nil {
		return err
	}
	l.gate.Reset()
	took, err := l.pull(ctx, repos...)
	if err != nil {
		return err
	}
	name, copies := "slow-peers/"+m.name, float64(l.gate.Counted().Blobs)/float64(l.img.size)
	l.r.logf("%s: %.2f s and %.2f copies; the registry alone %.2f s", name, took, copies, direct)
	s.add(name+"/"+ours, took)
	s.add(name+"/"+alone, direct)
	s.add(name+"/copies", copies)
	return nil
}

// startHolders starts the peers that m describes and limits their uploads. The LAN cache nodes pull the test image
// from the registry, and the others publish it themselves.
func (l *slowPeersLab) startHolders(ctx context.Context, m peerMix) error {
	for range m.neighbours {
		n, err := l.startNode(ctx)
		if err == nil {
			_, err = l.pull(ctx, l.repoAt(n))
		}
		if err != nil {
			return err
		}
	}
	for range m.strangers {
		n, err := l.startNode(ctx, "--site=off")
		if err == nil {
			_, err = n.Publish(ctx, api.PublishRequest{Source: "oci:" + l.img.path, As: "me/app:1"}, nil)
		}
		if err != nil {
			return err
		}
	}
	for i, rate := range slices.Concat(m.neighbours, m.strangers) {
		change := api.LimitsChange{Upload: &rate, LimitLAN: new(true)}
		if _, err := l.nodes[i].SetLimits(ctx, api.LimitsRequest{LimitsChange: change}); err != nil {
			return err
		}
	}
	return nil
}

// startNode starts a node, and waits until it is connected to all earlier ones.
func (l *slowPeersLab) startNode(ctx context.Context, args ...string) (*nodeProcess, error) {
	for _, n := range l.nodes {
		args = append(args, "--bootstrap", n.addresses.Peer[0])
	}
	n, err := l.r.startNode(ctx, fmt.Sprintf("slow-peers-%d", len(l.nodes)), args...)
	if err != nil {
		return nil, err
	}
	l.nodes = append(l.nodes, n)
	return n, l.r.awaitPeers(ctx, n, len(l.nodes)-1)
}

// repoAt returns the URL at which node n serves the test repository as a pull-through cache.
func (l *slowPeersLab) repoAt(n *nodeProcess) string {
	return "http://" + n.addresses.Registry + "/v2/" + l.host + "/me/app"
}

// pull downloads the manifest and all layers from each repository URL at once, and returns the time that this took.
func (l *slowPeersLab) pull(ctx context.Context, repos ...string) (seconds float64, err error) {
	get := func(url string) error {
		_, err := request(ctx, nethttp.DefaultClient, nethttp.MethodGet, url)
		return err
	}
	var g errgroup.Group
	began := time.Now()
	for _, repo := range repos {
		g.Go(func() error {
			if err := get(repo + "/manifests/1"); err != nil {
				return err
			}
			for _, layer := range l.img.layers {
				g.Go(func() error { return get(repo + "/blobs/sha256:" + layer) })
			}
			return nil
		})
	}
	err = g.Wait()
	return time.Since(began).Seconds(), err
}
