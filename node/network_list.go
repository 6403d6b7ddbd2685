package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// A networkList has the networks that a node has joined besides its primary one. Their data is in networks/NAME.
type networkList struct {
	home       string
	openByName func(name string) (secondary, error)
	runNetwork func(context.Context, *network.Network, ...network.Task) error
	log        *slog.Logger

	// changeMu is held while a network is added, opened or left.
	changeMu iolock.Lock

	mu     sync.RWMutex
	all    map[string]secondary
	runCtx context.Context //nolint:containedctx // networks are added while the node runs; nil before
}

// A secondary is an entry of a networkList. It is zero until somebody tries to open the network.
type secondary struct {
	network *network.Network // nil unless it is open
	handler http.Handler     // its API
	err     error            // why it did not open, or why it has stopped by itself
	stop    func()           // nil until it runs
}

func newNetworkList(
	home string,
	open func(name string) (secondary, error),
	run func(context.Context, *network.Network, ...network.Task) error,
	log *slog.Logger,
) *networkList {
	return &networkList{home: home, openByName: open, runNetwork: run, log: log, all: map[string]secondary{}}
}

// load lists the networks in the data directory. Unless it opens them now, each opens on its first use.
func (l *networkList) load(opensNow bool) error {
	names, err := datadir.SecondaryNames(l.home)
	if err != nil {
		return fmt.Errorf("listing the secondary networks: %w", err)
	}
	for _, name := range names {
		l.set(name, secondary{})
		if !opensNow {
			continue
		}
		if _, err := l.open(name); err != nil {
			l.log.Error("cannot open a network; the other networks keep running", "network", name, "err", err)
		}
	}
	return nil
}

func (l *networkList) names() []string {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return slices.Sorted(maps.Keys(l.all))
}

func (l *networkList) find(name string) (s secondary, ok bool) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	s, ok = l.all[name]
	return s, ok
}

func (l *networkList) has(name string) bool {
	_, ok := l.find(name)
	return ok
}

// set stores an entry, and starts its network if that is open and the node runs.
func (l *networkList) set(name string, s secondary) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all[name] = s
	l.start(name)
}

// secondaries returns the state of all networks, by name. It opens none.
func (l *networkList) secondaries() (all []network.Secondary) {
	for _, name := range l.names() {
		if s, ok := l.find(name); ok {
			all = append(all, l.describe(name, s.network, s.err))
		}
	}
	return all
}

func (l *networkList) describe(name string, opened *network.Network, err error) network.Secondary {
	return network.Secondary{Name: name, Home: datadir.SecondaryHome(l.home, name), Network: opened, Err: err}
}

// get returns the named network, and opens it if needed.
func (l *networkList) get(name string) (secondary, error) {
	if s, _ := l.find(name); s.network != nil {
		return s, nil
	}
	l.changeMu.Lock()
	defer l.changeMu.Unlock()
	return l.getLocked(name)
}

// getLocked is get for a caller that holds changeMu.
func (l *networkList) getLocked(name string) (secondary, error) {
	s, ok := l.find(name)
	if s.network != nil {
		return s, nil
	}
	if !ok {
		if names, _ := datadir.SecondaryNames(l.home); !slices.Contains(names, name) { // it may be newly restored
			return s, fmt.Errorf("%w: this node does not take part in %.64q", api.ErrNoNetwork, name)
		}
	}
	return l.open(name)
}

func (l *networkList) open(name string) (secondary, error) {
	s, err := l.openByName(name)
	if found := damage.In(err); found != nil { // only the text reaches the log and the API
		err = fmt.Errorf("%w; %s", err, found.Fix)
	}
	if err != nil {
		s.err = fmt.Errorf("opening the network %s: %w", name, err)
	}
	l.set(name, s)
	return s, s.err
}

// registry returns the registry handler of the named network, or nil if there is no such network. It fails if the
// network cannot be opened, so that pushes meant for it never reach the primary network.
func (l *networkList) registry(name string) (http.Handler, error) {
	if !l.has(name) {
		return nil, nil
	}
	s, err := l.get(name)
	if err != nil {
		return nil, err
	}
	return s.network.Registry.Handler(), nil
}

// run runs the networks until ctx ends.
func (l *networkList) run(ctx context.Context) {
	l.mu.Lock()
	l.runCtx = ctx
	for name := range l.all {
		l.start(name)
	}
	l.mu.Unlock()
	<-ctx.Done()
	for _, name := range l.names() {
		if s, _ := l.find(name); s.stop != nil {
			s.stop()
		}
	}
}

func (l *networkList) isRunning() bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.runCtx != nil
}

// start runs an open network, if the node is running. The caller holds mu.
func (l *networkList) start(name string) {
	s := l.all[name]
	if l.runCtx == nil || s.network == nil || s.stop != nil {
		return
	}
	ctx, cancel := context.WithCancel(l.runCtx)
	ended := make(chan struct{})
	s.stop = func() { cancel(); <-ended }
	l.all[name] = s
	go func() {
		defer close(ended)
		s.err = l.runNetwork(ctx, s.network)
		if ctx.Err() != nil {
			return
		}
		l.log.Error("a network has stopped; the other networks keep running", "network", name, "err", s.err)
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.all[name].network == s.network {
			l.all[name] = s
		}
	}()
}

// closeNetwork stops and closes a network. Its name stays reserved.
func (l *networkList) closeNetwork(name string) error {
	l.mu.Lock()
	s := l.all[name]
	l.all[name] = secondary{}
	l.mu.Unlock()
	if s.stop != nil {
		s.stop()
	}
	if s.network == nil {
		return nil
	}
	return s.network.Close()
}

func (l *networkList) forget(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.all, name)
}

func (l *networkList) close() error {
	l.changeMu.Lock()
	defer l.changeMu.Unlock()
	var errs []error
	for _, name := range l.names() {
		errs = append(errs, l.closeNetwork(name))
	}
	return errors.Join(errs...)
}
