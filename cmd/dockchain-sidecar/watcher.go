package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"runtime/debug"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	probeInterval = time.Second
	// A node on a busy machine may need upTimeout to answer. One that was down must answer within downTimeout.
	upTimeout, downTimeout = 5 * time.Second, time.Second
	// syncInterval is how soon changes by others are noticed, such as the folder of a new registry.
	syncInterval = 5 * time.Second
)

// hostsEditor is the part of setup.HostsDir that a watcher uses.
type hostsEditor interface {
	Mirror(ca []byte) (skipped []error, err error)
	Restore() error
}

// A watcher lists the node as containerd's mirror while it answers, because containerd waits for a mirror that hangs.
// In strict mode the node is always listed.
type watcher struct {
	hosts  hostsEditor
	strict bool
	probe  func(context.Context) (ca []byte, err error)
	export func() error
	check  *checker
	report func(state)
}

// state is what a watcher knows about its machine.
type state struct {
	down    error   // why the node does not answer
	files   error   // why containerd's files could not be changed
	skipped []error // the same for single registries
	export  error
	check   *checkResult // nil before the first result
}

// run watches until ctx ends. It fails only if the container must be restarted.
func (w watcher) run(ctx context.Context) error {
	var (
		wasUp  bool
		synced time.Time
		last   state
	)
	for ; ; retry.Sleep(ctx, probeInterval) {
		ca, down := w.probeNode(ctx, wasUp)
		if ctx.Err() != nil {
			return nil
		}
		up := down == nil
		if up == wasUp && time.Since(synced) < syncInterval && w.check.result.Load() == last.check {
			continue
		}
		last = w.sync(ca, down)
		if up && errors.Is(last.files, fs.ErrNotExist) { // the machine replaced the directory: mount the new one
			return fmt.Errorf("changing containerd's files: %w", last.files)
		}
		w.report(last)
		wasUp, synced = up, time.Now()
		debug.FreeOSMemory()
	}
}

func (w watcher) probeNode(ctx context.Context, wasUp bool) (ca []byte, err error) {
	timeout := downTimeout
	if wasUp {
		timeout = upTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return w.probe(ctx)
}

// sync exports the machine's settings, which the node needs for its first pull, and then updates containerd's files.
func (w watcher) sync(ca []byte, down error) state {
	s := state{down: down, export: w.export(), check: w.check.result.Load()}
	if down == nil || w.strict {
		s.skipped, s.files = w.hosts.Mirror(ca)
	} else {
		s.files = w.hosts.Restore()
	}
	w.check.listed.Store(down == nil && s.files == nil)
	return s
}
