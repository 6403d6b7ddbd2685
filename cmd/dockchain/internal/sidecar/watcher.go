package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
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
	ready  func() // called whenever containerd is pointed at a node that answers
	log    *slog.Logger
}

// status is the outcome of a sync, as it is logged.
type status struct {
	level    slog.Level
	message  string
	problems string
}

// run watches until ctx ends. It fails only if the container must be restarted.
func (w watcher) run(ctx context.Context) error {
	var (
		wasUp  bool
		synced time.Time
		logged status
	)
	for ; ; retry.Sleep(ctx, probeInterval) {
		ca, down := w.check(ctx, wasUp)
		if ctx.Err() != nil {
			return nil
		}
		up := down == nil
		if up == wasUp && time.Since(synced) < syncInterval {
			continue
		}
		s, err := w.sync(ca, up)
		if err != nil {
			return err
		}
		if s != logged {
			w.report(ctx, s, down)
		}
		wasUp, synced, logged = up, time.Now(), s
		debug.FreeOSMemory()
	}
}

func (w watcher) check(ctx context.Context, wasUp bool) (ca []byte, err error) {
	timeout := downTimeout
	if wasUp {
		timeout = upTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return w.probe(ctx)
}

// sync exports the machine's settings, which the node needs for its first pull, and then updates containerd's files.
func (w watcher) sync(ca []byte, up bool) (s status, err error) {
	exportErr := w.export()
	var skipped []error
	if up || w.strict {
		skipped, err = w.hosts.Mirror(ca)
	} else {
		err = w.hosts.Restore()
	}
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case missing && up: // if the machine has replaced the directory, only a new container can mount it
		return s, fmt.Errorf("changing containerd's files: %w", err)
	case missing && ca == nil:
		s = status{level: slog.LevelInfo, message: "waiting for the node's certificate"}
	case err != nil:
		s = status{level: slog.LevelError, message: "containerd's files cannot be changed"}
	case w.strict && len(skipped) > 0:
		s = status{level: slog.LevelError, message: "strict mode does not hold for all registries"}
	case up:
		s = status{level: slog.LevelInfo, message: "containerd asks the node"}
		w.ready()
	case w.strict:
		s = status{level: slog.LevelWarn, message: "the node does not answer: pulls fail in strict mode"}
	default:
		s = status{level: slog.LevelWarn, message: "the node does not answer: containerd asks the registries"}
	}
	if all := errors.Join(append(skipped, err, exportErr)...); all != nil {
		s.level, s.problems = max(s.level, slog.LevelWarn), all.Error()
	}
	return s, nil
}

func (w watcher) report(ctx context.Context, s status, down error) {
	var attrs []any
	if down != nil {
		attrs = append(attrs, "probe", down)
	}
	if s.problems != "" {
		attrs = append(attrs, "err", s.problems)
	}
	w.log.Log(ctx, s.level, s.message, attrs...)
}
