package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// socket is where commands reach the node.
func (g *global) socket() string {
	if g.useService {
		return g.service.socket
	}
	return node.SocketPath(g.home)
}

// withNode calls do with the running node.
func (g *global) withNode(ctx context.Context, do func(*api.Client) error) error {
	if g.homeErr != nil {
		return g.homeErr
	}
	c := api.NewSocketClient(g.socket())
	defer c.Close()
	if _, err := c.Version(ctx); err != nil {
		if g.useService {
			err = serviceError(err)
		} else if user, _ := g.env("SUDO_USER"); user != "" && user != "root" && !g.homeSet && errors.Is(err, api.ErrNotRunning) {
			err = causeError{errRootNode, err}
		} else if !g.homeSet && errors.Is(err, api.ErrNotRunning) && g.service.running(ctx) {
			err = causeError{errUserNodeStopped, err}
		}
		return err
	}
	if g.network != "" { // a node of an earlier release would take the command for its only network
		if _, err := c.Networks(ctx); err != nil {
			return fmt.Errorf("%w: the running node is too old to know --network; restart it: %w", api.ErrNoNetwork, err)
		}
	}
	return do(c.In(g.network))
}

// errRootNode: with sudo the question went to the node of root, where people mean their own.
var errRootNode = errors.New("root's node is not running")

// errForeignDataDir: root is about to write where the node of somebody else does.
var errForeignDataDir = errors.New("the data belongs to another user")

// errDataDirOwner: root had the data, mostly by sudo dockchain run, and its user cannot open it any more.
var errDataDirOwner = fmt.Errorf("you cannot open it: %w", fs.ErrPermission)

// errMountNotWritable: a folder of the machine is the data directory of a container, whose user may not
// write there.
var errMountNotWritable = errors.New("the mounted folder belongs to another user")

// rejectForeignDataDir ends what root is about to do with the data of somebody else, or in the home
// directory that sudo -E, or sudo on a Mac, leaves named: that user's node could not read what
// root writes. In a container volumes belong to anybody, and where a node of root's began the
// data it goes on.
func (g *global) rejectForeignDataDir() error {
	db := filepath.Join(g.home, "db")
	if _, err := os.Stat(db); os.Geteuid() != 0 || inContainer() || err == nil && !belongsToAnother(db) {
		return nil
	}
	dir := g.home
	for dir != filepath.Dir(dir) && !g.homeSet {
		if _, err := os.Stat(dir); err == nil {
			break
		}
		dir = filepath.Dir(dir)
	}
	if belongsToAnother(dir) {
		return fmt.Errorf("opening %s: %w", g.home, errForeignDataDir)
	}
	return nil
}

// wrapOwnerError says why the data could not be opened, where that is it: what the database says
// then is long, and tells no way out.
func (g *global) wrapOwnerError(err error) error {
	if path := doctor.NotYours(g.home); err != nil && path != "" {
		return fmt.Errorf("%s: %w", path, errDataDirOwner)
	}
	if errors.Is(err, fs.ErrPermission) && inContainer() {
		return causeError{err, errMountNotWritable}
	}
	return err
}

// lockTimeout is how long a command waits for another one that has the data
// directory open, or for a node that has it and does not answer yet.
const lockTimeout = 5 * time.Second

// withData calls do with the running node, or where none runs with the data
// directory opened for as long as do takes: no listeners, no network.
func (g *global) withData(ctx context.Context, do func(*api.Client) error) error {
	return g.withDataOf(ctx, "", 0, do)
}

// withDataOf is withData of a network that is yet to be chosen, if there is no
// data so far, and of an author who is yet to do so many bits of work.
func (g *global) withDataOf(ctx context.Context, network string, work int, do func(*api.Client) error) error {
	for deadline := time.Now().Add(lockTimeout); ; {
		err := g.withNode(ctx, do)
		if !errors.Is(err, api.ErrNotRunning) {
			return err
		}
		if _, statErr := os.Stat(g.home); errors.Is(statErr, fs.ErrNotExist) {
			return err // nothing was ever here; a question must not make it
		}
		if g.useService && belongsToAnother(g.home) {
			return err
		}
		err = g.offline(network, work, do)
		if !errors.Is(err, node.ErrLocked) || time.Now().After(deadline) {
			return err
		}
		if !retry.Sleep(ctx, 50*time.Millisecond) {
			return ctx.Err()
		}
	}
}

// newNode makes a node as soon as no command has the data directory open. It waits
// for no other node, which would keep it.
func (g *global) newNode(ctx context.Context, cfg node.Config, log *slog.Logger) (*node.Node, error) {
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for {
		n, err := node.New(cfg, log)
		if !errors.Is(err, node.ErrLocked) {
			return n, err
		}
		if answers := g.withNode(ctx, func(*api.Client) error { return nil }) == nil; answers {
			return nil, err
		}
		if !retry.Sleep(ctx, 50*time.Millisecond) {
			return nil, err
		}
	}
}

func (g *global) offline(network string, work int, do func(*api.Client) error) error {
	return g.offlineWith(slog.New(slog.DiscardHandler), "", network, work, do)
}

// offlineWith is offline with a log, and another policy of witnesses than that of
// environment and file.
func (g *global) offlineWith(log *slog.Logger, policy, network string, work int, do func(*api.Client) error) (err error) {
	if os.Geteuid() == 0 && belongsToAnother(g.home) {
		return fmt.Errorf("opening %s: %w", g.home, errForeignDataDir) // its node could not read what root writes
	}
	o := &runOptions{node: node.DefaultConfig()}
	settings := &cobra.Command{}
	o.addWitnessFlags(settings)
	addQuotaFlags(settings, &o.node.Quota)
	addDateFlags(settings, &o.node.Dates)
	addStorageFlags(settings, &o.node.Storage)
	bindAllSettings(settings.Flags())
	if err := g.resolveSettings(settings); err != nil && g.configErr == nil {
		return err
	}
	cfg := o.node
	cfg.Home, cfg.Version, cfg.Network = g.home, version(), network
	cfg.WorkBits, cfg.File = work, g.file.path
	if policy != "" {
		cfg.Policy = policy
	}
	n, err := node.OpenOffline(cfg, log)
	if err != nil {
		return fmt.Errorf("opening %s: %w", g.home, g.wrapOwnerError(err))
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	c := api.NewLocalClient(n.Handler())
	defer c.Close()
	return do(c.In(g.network))
}
