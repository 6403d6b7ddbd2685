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
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// socket returns the path of the node's API socket.
func (g *global) socket() string {
	if g.useService {
		return g.service.socket
	}
	return datadir.SocketPath(g.home)
}

// withNode calls do with a client of the running node, unless checkRevision refuses that node.
func (g *global) withNode(ctx context.Context, do func(*api.Client) error) error {
	return g.withAnyNode(ctx, func(c *api.Client) error {
		if err := g.checkRevision(ctx, c); err != nil {
			return err
		}
		return do(c)
	})
}

// isNodeRunning reports whether a node of any revision answers.
func (g *global) isNodeRunning(ctx context.Context) bool {
	return g.withAnyNode(ctx, func(*api.Client) error { return nil }) == nil
}

// withAnyNode calls do with a client of the running node, whatever its revision. do must check the revision before it
// asks the node to change anything.
func (g *global) withAnyNode(ctx context.Context, do func(*api.Client) error) error {
	if g.homeErr != nil {
		return g.homeErr
	}
	if g.signing.needsNode {
		if err := g.ensureNode(ctx); err != nil {
			return err
		}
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
	return withProxyHint(ctx, c, explainUnsupported(ctx, c, g.use(ctx, c, do)))
}

// use calls do with a client for the command's network, and then confirms what it has signed.
func (g *global) use(ctx context.Context, c *api.Client, do func(*api.Client) error) error {
	err := do(c.In(g.network))
	if err == nil {
		err = g.afterSigning(ctx, c)
	} else if errors.Is(err, context.Canceled) {
		err = g.explainInterruption(ctx, c.In(g.network), err)
	}
	return g.withCIKeyHint(ctx, c.In(g.network), err)
}

// errRootNode means that a command run with sudo looked for root's node. The user probably meant their own.
var errRootNode = errors.New("root's node is not running")

// errForeignDataDir means that root was about to write to another user's data directory.
var errForeignDataDir = errors.New("the data belongs to another user")

// errDataDirOwner means that files in the user's data directory belong to another user, usually after sudo dockchain
// run.
var errDataDirOwner = fmt.Errorf("you cannot open it: %w", fs.ErrPermission)

// errMountNotWritable means that the container's user cannot write to the host directory mounted as data directory.
var errMountNotWritable = errors.New("the mounted folder belongs to another user")

// rejectForeignDataDir returns an error if root is about to write to another user's data directory or home directory
// (sudo -E and macOS sudo preserve $HOME). That user's node could not read root's files. The check is skipped in
// containers, where volumes have arbitrary owners, and if root already owns the database.
func (g *global) rejectForeignDataDir() error {
	db := filepath.Join(g.home, "db")
	if _, err := os.Stat(db); os.Geteuid() != 0 || inContainer() || (err == nil && !belongsToAnother(db)) {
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

// wrapOwnerError replaces an error from opening the data directory with a clearer one if file ownership is the cause.
// The database's own message is long and suggests no fix.
func (g *global) wrapOwnerError(err error) error {
	if path := doctor.NotYours(g.home); err != nil && path != "" {
		return fmt.Errorf("%s: %w", path, errDataDirOwner)
	}
	if errors.Is(err, fs.ErrPermission) && inContainer() {
		return causeError{err, errMountNotWritable}
	}
	return err
}

// lockTimeout is how long a command waits for the data directory lock, which another command or a starting node may
// hold.
const lockTimeout = 5 * time.Second

// withData calls do with a client of the running node. If no node is running, it opens the data directory offline (no
// listeners, no network) for the duration of the call.
func (g *global) withData(ctx context.Context, do func(*api.Client) error) error {
	return g.withDataOf(ctx, "", 0, do)
}

// withDataOf calls do with a client of the running node, or else of the data directory opened offline. If that
// directory is not initialized yet, network names its network and work sets the new author's proof-of-work bits.
func (g *global) withDataOf(ctx context.Context, network string, work int, do func(*api.Client) error) error {
	for deadline := time.Now().Add(lockTimeout); ; {
		err := g.withNode(ctx, do)
		if !errors.Is(err, api.ErrNotRunning) {
			return err
		}
		if _, statErr := os.Stat(g.home); errors.Is(statErr, fs.ErrNotExist) {
			return err // a query must not create the data directory
		}
		if g.useService && belongsToAnother(g.home) && !g.actsAsOwner() {
			return err
		}
		err = g.offline(network, work, do)
		if !errors.Is(err, store.ErrLocked) || time.Now().After(deadline) {
			return err
		}
		if !retry.Sleep(ctx, 50*time.Millisecond) {
			return ctx.Err()
		}
	}
}

// newNode creates a node, waiting up to lockTimeout for other commands to release the data directory. It fails at once
// if a running node holds the lock.
func (g *global) newNode(ctx context.Context, cfg node.Config, log *slog.Logger) (*node.Node, error) {
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for {
		n, err := node.New(cfg, log)
		if err == nil && !g.isRestart {
			if err := audiencerule.ForgetRequest(cfg.Home); err != nil {
				return nil, errors.Join(err, n.Close())
			}
		}
		if !errors.Is(err, store.ErrLocked) {
			return n, err
		}
		if g.isNodeRunning(ctx) {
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

// offlineWith opens the data directory without networking and calls do with an in-process client. policy, if not
// empty, is the witness policy file to use instead of the configured one. If the directory is not initialized yet,
// network names its network and work sets the new author's proof-of-work bits.
func (g *global) offlineWith(log *slog.Logger, policy, network string, work int, do func(*api.Client) error) (err error) {
	if os.Geteuid() == 0 && belongsToAnother(g.home) && !g.actsAsOwner() {
		return fmt.Errorf("opening %s: %w", g.home, errForeignDataDir) // the owner could not read root's files
	}
	cfg, err := g.offlineConfig()
	if err != nil {
		return err
	}
	cfg.Network, cfg.WorkBits = network, work
	cfg.EmptySetting = g.offlineEmptySetting(cfg)
	if policy != "" {
		cfg.Policy = policy
	}
	if g.actsAsOwner() {
		resume, failed := actAsOwner(g.home)
		defer func() { err = errors.Join(err, resume()) }()
		if failed != nil {
			return fmt.Errorf("switching to the owner of %s: %w", g.home, failed)
		}
		if !g.configSet {
			cfg.File = "" // root's settings are not this node's
		}
	}
	n, err := node.OpenOffline(cfg, log)
	if err != nil {
		return fmt.Errorf("opening %s: %w", g.home, g.wrapOwnerError(err))
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	c := api.NewLocalClient(n.Handler())
	defer c.Close()
	return g.use(context.Background(), c, do)
}

// actsAsOwner reports whether this process is root, and opens an existing database as its owner.
func (g *global) actsAsOwner() bool {
	return g.mayActAsOwner && os.Geteuid() == 0 && belongsToAnother(g.home) && belongsToAnother(filepath.Join(g.home, "db"))
}

// offlineConfig returns the settings with which a command opens the data directory.
func (g *global) offlineConfig() (cfg node.Config, _ error) {
	o := &runOptions{node: node.DefaultConfig()}
	settings := &cobra.Command{}
	o.addSettings(settings.Flags(), func(s setting) bool { return s.isOffline })
	if g.actsAsOwner() && g.usesService() && !g.configSet && pathExists(g.service.config) {
		g.config, g.configSet = g.service.config, true
	}
	if err := g.resolveSettings(settings); err != nil && g.configErr == nil {
		return cfg, err
	}
	cfg = o.node
	cfg.Home, cfg.Version, cfg.File, cfg.CIKey = g.home, version(), g.file.path, g.ciKey
	cfg.Network, cfg.WorkBits = "", 0
	return cfg, nil
}
