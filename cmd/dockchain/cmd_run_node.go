package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/nodectl"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/damage"
)

// runRun runs the node until it is stopped. On a restart, it replaces the process and does not return.
func runRun(ctx context.Context, g *global, o *runOptions) (err error) {
	waiter, isRestart := nodectl.Inherited()
	g.isRestart = isRestart
	defer func() { waiter.Respond(newFailure("the node has stopped, and did not start again", err)) }()
	detached := os.Getenv(readyPipeEnv) != ""
	pipe, err := g.initDetached()
	if err != nil {
		return err
	}
	defer func() { notifyFailure(pipe, err) }()
	env := os.Environ() // before the proxy settings are added
	if detached {
		env = append(env, readyPipeEnv+"="+noReadyPipe)
	}
	program, build := programPath(os.Args[0]), ownProgram() // before an upgrade can replace the file
	n, err := o.openNode(ctx, g)
	if err != nil {
		return err
	}
	// Starting leaves garbage that an idle node would keep for minutes, such as 16 MiB from deriving the site's key.
	defer time.AfterFunc(time.Second, debug.FreeOSMemory).Stop()
	context.AfterFunc(ctx, func() { g.sdNotify("STOPPING=1") })

	running, stop := context.WithCancel(ctx)
	defer stop()
	s := g.runSources()
	r := restarter{
		program: program,
		running: build,
		sources: s,
		named:   g.namedConfig() != "",
		ports:   g.portPolicy(s),
		node:    n,
		options: o,
	}
	awaitRestart, err := r.serve(running, stop)
	if err != nil {
		return errors.Join(err, n.Close())
	}
	err = serveAndNotify(running, g, n, o, func() error {
		waiter.Respond(nil)
		return notifyReady(pipe, n.Addresses())
	})
	if running.Err() != nil && errors.Is(err, context.Canceled) {
		err = nil // cancellation is a normal shutdown
	}
	mustRestart := errors.Is(err, node.ErrRestart)
	if mustRestart {
		g.ui.note("dockchain: %v", err)
		err = nil
	}
	stop()
	next := awaitRestart()
	waiter = cmp.Or(next, waiter)
	err = errors.Join(err, n.Close(), removeReadyFile(o.readyFile))
	if err != nil || (next == nil && !mustRestart) || ctx.Err() != nil {
		return err
	}
	g.ui.note("Restarting the node.")
	return next.Exec(program, os.Args, env)
}

// openNode validates the options, and opens the node's data and listeners.
func (o *runOptions) openNode(ctx context.Context, g *global) (*node.Node, error) {
	log, err := newLogger(logWriter{g.ui}, o.logFormat, &o.logLevel)
	if err != nil {
		return nil, err
	}
	if g.useService && g.service.running(ctx) {
		return nil, errServiceRunning // a new user data directory would shadow the service
	}
	g.warnMissingUnits(g.runSources().missingUnits(g.file))
	if err := o.configure(g); err != nil {
		return nil, permanentError{err}
	}
	if err := g.rejectForeignDataDir(); err != nil {
		return nil, err
	}
	if err := removeReadyFile(o.readyFile); err != nil {
		return nil, err
	}
	if warning := o.proxy.passwordWarning(g.args, g.file); warning != "" {
		g.ui.printMarked("dockchain: warning:", toneWarn, " "+warning)
	}
	g.ui.startSpinner("starting the node")
	n, err := o.newNodeOnFreePorts(ctx, g, log)
	if err != nil {
		err = fmt.Errorf("starting the node: %w", g.wrapOwnerError(err))
		if isPermanent(err) || damage.In(err) != nil {
			err = permanentError{err}
		}
		return nil, err
	}
	g.warnCertificates(g.runSources(), g.file)
	return n, nil
}

// configure calls complete, and sets the proxy for the whole process.
func (o *runOptions) configure(g *global) error {
	if err := o.complete(g); err != nil {
		return err
	}
	return o.proxy.export(os.Setenv)
}

// complete adds the settings that have no flag to the node's configuration, and validates it.
func (o *runOptions) complete(g *global) error {
	if err := g.useUserHome(); err != nil {
		return err
	}
	o.node.NoRelaying, o.node.Site.NoPreheat, o.node.NoLoader = !o.relay, !o.preheat, !o.loader
	o.node.Home, o.node.Version, o.node.File, o.node.CIKey = g.home, version(), g.file.path, g.ciKey
	var err error
	if o.node.Notify, err = g.file.Notifications.config(); err != nil {
		return fmt.Errorf("reading the configuration: notifications: %w", err)
	}
	if o.node.JournalEndpoints, err = g.file.Journal.endpoints(); err != nil {
		return fmt.Errorf("reading the configuration: journal: %w", err)
	}
	if o.node.News.Endpoints, err = (journalConfig{g.file.News.Endpoints}).endpoints(); err != nil {
		return fmt.Errorf("reading the configuration: news: %w", err)
	}
	if err := g.file.applyRegistry(&o.node); err != nil {
		return fmt.Errorf("reading the configuration: %w", err)
	}
	if err := g.file.Limits.apply(&o.node); err != nil {
		return fmt.Errorf("reading the configuration: limits: %w", err)
	}
	if err := o.node.Validate(); err != nil {
		return &usageError{err: err, command: "dockchain run"}
	}
	return o.proxy.export(func(_, _ string) error { return nil })
}

// serveAndNotify runs the node n. Once its API responds, serveAndNotify announces that in o.readyFile, to systemd and on
// stdout. It also calls ready, which notifies a command that waits.
func serveAndNotify(parent context.Context, g *global, n *node.Node, o *runOptions, ready func() error) error {
	running, ended := context.WithCancel(parent)
	tasks, ctx := errgroup.WithContext(running)
	tasks.Go(func() error {
		defer ended() // also unblocks the readiness wait below
		return n.Run(ctx)
	})
	tasks.Go(func() error {
		if err := waitForSocket(ctx, n.Addresses().Socket); err != nil {
			return parent.Err()
		}
		g.catchUpJob(ctx, n.Addresses().Socket)
		if err := writeReadyFile(o.readyFile, n.Addresses()); err != nil {
			return err
		}
		if err := ready(); err != nil {
			return err
		}
		g.sdNotify("READY=1")
		if err := g.ui.print(g.readyView(ctx, n.Addresses())); err != nil {
			return err
		}
		g.noteMovedPorts()
		g.noteNetwork()
		g.noteGateway(o.node.PublishPushes)
		return g.printWebHint()
	})
	return tasks.Wait()
}

func waitForSocket(ctx context.Context, socket string) error {
	c := api.NewSocketClient(socket)
	defer c.Close()
	for {
		_, err := c.Version(ctx)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		retry.Sleep(ctx, 20*time.Millisecond)
	}
}

// newLogger returns a logger that writes to w in the format "text" or "json".
func newLogger(w io.Writer, format string, level slog.Leveler) (*slog.Logger, error) {
	o := &slog.HandlerOptions{Level: level}
	switch format {
	case "text":
		return slog.New(slog.NewTextHandler(w, o)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(w, o)), nil
	}
	return nil, &usageError{err: fmt.Errorf("--log-format %s: use text or json", format), command: "dockchain run"}
}

// writeReadyFile writes the addresses to path as JSON. The write is atomic, so a poller never sees a partial file.
func writeReadyFile(path string, a api.Addresses) (err error) {
	if path == "" {
		return nil
	}
	b, err := json.MarshalIndent(a, "", "  ")
	if err != nil {
		return fmt.Errorf("writing the ready file: %w", err)
	}
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+"-*")
	if err != nil {
		return fmt.Errorf("writing the ready file: %w", err)
	}
	_, err = f.Write(append(b, '\n'))
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return fmt.Errorf("writing the ready file: %w", errors.Join(err, os.Remove(f.Name())))
	}
	return nil
}

// removeReadyFile deletes the file, if any, in which the node lists its addresses once it is ready. It is called
// before startup, for stale files, and after shutdown.
func removeReadyFile(path string) error {
	if path == "" {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the ready file: %w", err)
	}
	return nil
}

func addressesView(a api.Addresses) view {
	v := view{value: a, names: a.Peer}
	add := func(name, value string) {
		if value != "" {
			v.rows = append(v.rows, []string{name, value})
		}
	}
	add("registry", a.Registry)
	add("mirror", a.Mirror)
	add("api", a.API)
	add("metrics", a.Metrics)
	add("socket", a.Socket)
	add("group socket", a.GroupSocket)
	add("events", a.Events)
	add("bittorrent", a.BitTorrent)
	for _, p := range a.Peer {
		add("peer", p)
	}
	return v
}
