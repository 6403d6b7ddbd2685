package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"syscall"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/serve/notify"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// Each secondary network is a separate Node in this process, with its data in networks/NAME. The nodes share no store,
// so none can serve another network's content. The primary node's registry and API forward requests to them.

// maxSecondaries is the maximum number of secondary networks.
const maxSecondaries = 32

// secondaries manages the networks that a node has joined in addition to its primary one.
type secondaries struct {
	primary *Node
	// changeMu is held while a network is added, opened or left.
	changeMu iolock.Lock

	mu     sync.RWMutex
	all    map[string]*secondaryNode
	runCtx context.Context //nolint:containedctx // networks are added while the node runs; nil before
}

type secondaryNode struct {
	node *Node // nil if the network is not open
	err  error // why opening failed, or why node has stopped by itself
	stop func()
}

// openSecondaries opens all secondary networks of an online node. An offline node opens each on first use.
func (n *Node) openSecondaries() error {
	n.secondaries = &secondaries{primary: n, all: map[string]*secondaryNode{}}
	if n.primary != nil {
		return nil
	}
	n.onClose(n.secondaries.close)
	names, err := datadir.SecondaryNames(n.cfg.Home)
	for _, name := range names {
		n.secondaries.all[name] = &secondaryNode{}
		if n.host != nil {
			if _, err := n.secondaries.open(name); err != nil {
				n.log.Error("cannot open a network; the other networks keep running", "network", name, "err", err)
			}
		}
	}
	if err != nil {
		return fmt.Errorf("listing the secondary networks: %w", err)
	}
	return nil
}

func (f *secondaries) names() []string {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return slices.Sorted(maps.Keys(f.all))
}

func (f *secondaries) find(name string) *secondaryNode {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.all[name]
}

// node returns the node of the primary or secondary network with the given local name, opening it if needed.
func (f *secondaries) node(name string) (*Node, error) {
	if name == f.primary.prefix() || (f.primary.private == nil && name == f.primary.cfg.Network) {
		return f.primary, nil
	}
	if known := f.find(name); known != nil && known.node != nil {
		return known.node, nil
	}
	f.changeMu.Lock()
	defer f.changeMu.Unlock()
	return f.nodeLocked(name)
}

// nodeLocked returns the node of a secondary network, opening it if needed. The caller holds changeMu.
func (f *secondaries) nodeLocked(name string) (*Node, error) {
	switch known := f.find(name); {
	case known != nil && known.node != nil:
		return known.node, nil
	case known == nil:
		if names, _ := datadir.SecondaryNames(f.primary.cfg.Home); !slices.Contains(names, name) { // it may be newly restored
			return nil, fmt.Errorf("%w: this node does not take part in %.64q", api.ErrNoNetwork, name)
		}
	}
	return f.open(name)
}

func (f *secondaries) open(name string) (*Node, error) {
	cfg, err := f.config(name)
	var n *Node
	if err == nil {
		n, err = open(cfg, f.primary.log.With("network", name), f.primary.host != nil, f.primary)
	}
	if errors.Is(err, syscall.EADDRINUSE) {
		f.primary.log.Warn("a network's port is taken, so it uses another one until the next start; "+
			"the addresses in its invitations do not reach this node", "network", name, "err", err)
		for i := range cfg.Peer {
			cfg.Peer[i] = listeners.WithPort(cfg.Peer[i], 0)
		}
		n, err = open(cfg, f.primary.log.With("network", name), true, f.primary)
	}
	if found := damage.In(err); found != nil { // only the text reaches the log and the API
		err = fmt.Errorf("%w; %s", err, found.Fix)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err != nil {
		f.all[name] = &secondaryNode{err: fmt.Errorf("opening the network %s: %w", name, err)}
		return nil, f.all[name].err
	}
	f.all[name] = &secondaryNode{node: n}
	f.start(name)
	return n, nil
}

// forSecondary derives a secondary network's configuration from the primary's. It drops the listeners, and the settings
// that send data to third parties.
func (c Config) forSecondary(name string) Config {
	c.Home, c.Network, c.Invitation, c.CIKey = datadir.SecondaryHome(c.Home, name), "", "", ""
	c.Registry, c.Mirror, c.API, c.GroupSocket, c.Metrics, c.Events, c.BitTorrent = "", "", "", "", "", "", ""
	c.EventsCert, c.EventsKey, c.EventsTokenFile = "", "", ""
	c.PublishPushes = nil
	c.Serve, c.Announce, c.Bootstrap, c.Trackers, c.WebSeeds = nil, nil, nil, nil, nil
	c.MainlineDHT, c.LocalDiscovery, c.MainlineListen = false, false, ""
	c.JournalTrustees, c.JournalNeed = nil, 0
	c.WatchDocker, c.JournalEndpoints, c.JournalCopy, c.JournalCopiesOf, c.Notify = false, nil, nil, nil, notify.Config{}
	c.Policy, c.RequireWitnesses, c.WitnessMaxAge = "", false, 0
	c.Site.SecretFile, c.News.Endpoints, c.Guests = "", nil, guests.Config{}
	c.Storage.ContainerdContent, c.Early.Site = "", false
	if c.News.From == news.FromAll {
		c.News.From = news.FromLocal
	}
	return c
}

// config returns the configuration of a secondary network, with peer addresses of its own.
func (f *secondaries) config(name string) (c Config, err error) {
	c = f.primary.cfg.forSecondary(name)
	if f.primary.host != nil {
		c.Peer, err = listeners.SecondaryAddrs(c.Sockets, c.Home, c.Peer, f.takenPorts())
	}
	return c, err
}

// run runs the secondary networks until ctx ends.
func (f *secondaries) run(ctx context.Context) {
	f.mu.Lock()
	f.runCtx = ctx
	for name := range f.all {
		f.start(name)
	}
	f.mu.Unlock()
	<-ctx.Done()
	for _, name := range f.names() {
		if known := f.find(name); known != nil && known.stop != nil {
			known.stop()
		}
	}
}

func (f *secondaries) isServing() bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.runCtx != nil
}

// start runs an open secondary network, if the primary is running. The caller holds mu.
func (f *secondaries) start(name string) {
	known := *f.all[name]
	if f.runCtx == nil || known.node == nil || known.stop != nil {
		return
	}
	ctx, cancel := context.WithCancel(f.runCtx)
	ended := make(chan struct{})
	known.stop = func() { cancel(); <-ended }
	f.all[name] = &known
	go func() {
		defer close(ended)
		if err := known.node.Run(ctx); ctx.Err() == nil {
			f.primary.log.Error("a network has stopped; the other networks keep running", "network", name, "err", err)
			f.mu.Lock()
			defer f.mu.Unlock()
			if f.all[name] == &known {
				f.all[name] = &secondaryNode{node: known.node, err: err, stop: known.stop}
			}
		}
	}()
}

// closeNetwork stops and closes a secondary network. Its name stays reserved.
func (f *secondaries) closeNetwork(name string) error {
	f.mu.Lock()
	known := f.all[name]
	f.all[name] = &secondaryNode{}
	f.mu.Unlock()
	if known == nil || known.node == nil {
		return nil
	}
	if known.stop != nil {
		known.stop()
	}
	return known.node.Close()
}

func (f *secondaries) forget(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.all, name)
}

func (f *secondaries) close() error {
	f.changeMu.Lock()
	defer f.changeMu.Unlock()
	var errs []error
	for _, name := range f.names() {
		errs = append(errs, f.closeNetwork(name))
	}
	return errors.Join(errs...)
}

// handler returns the API handler of the named network, or nil for the primary network.
func (f *secondaries) handler(name string) (http.Handler, error) {
	n, err := f.node(name)
	if err != nil || n == f.primary {
		return nil, err
	}
	return n.handler, nil
}

// registry returns the registry handler of the named secondary network, or nil if there is no such network. It fails
// if the network cannot be opened, so that pushes meant for it never reach the primary network.
func (f *secondaries) registry(name string) (http.Handler, error) {
	if f.find(name) == nil {
		return nil, nil
	}
	n, err := f.node(name)
	if err != nil || n == f.primary {
		return nil, err
	}
	return n.registry.Handler(), nil
}

// refusedConns counts the connections that all networks refused.
func (f *secondaries) refusedConns() uint64 {
	f.mu.RLock()
	defer f.mu.RUnlock()
	count := f.primary.host.Stats().StrangersRefused
	for _, known := range f.all {
		if known.node != nil {
			count += known.node.host.Stats().StrangersRefused
		}
	}
	return count
}

// takenPorts returns the ports of the secondary networks, which may not be listening yet.
func (f *secondaries) takenPorts() (ports []int) {
	names, _ := datadir.SecondaryNames(f.primary.cfg.Home) // at worst, the caller tries a port that is taken
	for _, name := range names {
		if port, err := listeners.SecondaryPort(datadir.SecondaryHome(f.primary.cfg.Home, name)); err == nil {
			ports = append(ports, port)
		}
	}
	return ports
}
