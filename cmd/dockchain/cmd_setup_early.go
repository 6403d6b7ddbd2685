package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/internal/mounts"
	"github.com/dockchains/dockchain/node/api"
)

// setupEarly lets podman start containers before the download ends (lazy pulls). It adds the node's layer store to
// podman's configuration and installs the mount service. It also configures the node as podman's mirror if that is not
// done yet. notes are warnings to print with the result.
func setupEarly(ctx context.Context, g *global, o *setupOptions, notes []string) error {
	e, err := detectEarlySupport(ctx, g, o)
	if err != nil {
		return err
	}
	p, err := setup.ForEarly(e)
	if err != nil {
		return fmt.Errorf("setting up podman: %w", err)
	}
	plans := []setup.Plan{p}
	if !slices.ContainsFunc(setup.Stands(o.Options), func(s setup.Standing) bool { return s.Client == "podman" }) {
		mirrors, err := planSetup(g.setupEnvironment(), "podman", o)
		if err != nil {
			return err
		}
		plans = append(plans, mirrors)
		p.Files, p.Notes = slices.Concat(p.Files, mirrors.Files), slices.Concat(notes, p.Notes, mirrors.Notes)
	}
	if o.print {
		return g.ui.print(setupView(p, true))
	}
	if err := mounts.MakeStore(filepath.Join(o.Root, mounts.DefaultDir)); err != nil {
		return err
	}
	for _, plan := range plans {
		if err := plan.Apply(); err != nil {
			return err
		}
	}
	p.Notes = append(p.Notes, o.checkPodmanStore(ctx, e.Store)...)
	if o.hasSystemd() {
		if err := systemctl(ctx, "daemon-reload", "enable "+setup.MountsUnit, "restart "+setup.MountsUnit); err != nil {
			return err
		}
		p.Next = "nothing: the service dockchain-mounts is running"
	} else if o.Root == "/" {
		p.Next = "systemd is not running; start this as root at each boot, before podman: " +
			strings.Join(e.Command, " ") + " --graphroot " + e.Storage.GraphRoot
	}
	return g.ui.print(setupView(p, false))
}

// detectEarlySupport checks that this machine supports lazy pulls, and returns the parameters for setting them up.
func detectEarlySupport(ctx context.Context, g *global, o *setupOptions) (e setup.Early, err error) {
	if o.Root == "/" && inContainer() {
		return e, fmt.Errorf("%w: this is a container, whose mounts podman on the machine does not see", mounts.ErrCannot)
	}
	if err := mounts.Check(); err != nil && !(o.print && os.Geteuid() != 0) {
		return e, err
	}
	s, ok := g.statusForSetup(ctx)
	if !ok {
		return e, fmt.Errorf("the service has to know the node's socket: %w", api.ErrNotRunning)
	}
	socket := cmp.Or(s.Addresses.GroupSocket, s.Addresses.Socket)
	if _, err := os.Stat(filepath.Join(s.Home, "blobs")); err != nil && os.Geteuid() == 0 {
		return e, fmt.Errorf("%w: the node runs in a container, and its files are not at %s here", mounts.ErrCannot, s.Home)
	}
	program, err := os.Executable()
	if err != nil {
		return e, err
	}
	if strings.Contains(program, "/go-build") {
		return e, errors.New("a service needs an installed program, and this one is a temporary file of go run")
	}
	e = setup.Early{Root: o.Root, Store: mounts.StoreDir(mounts.DefaultDir), Command: []string{program, "mounts", "--socket", socket}}
	e.Paths = []string{mounts.DefaultDir, program, s.Home}
	info, _ := o.queryPodman(ctx) // on error, fall back to the files
	e.PodmanVersion = o.podmanVersion(ctx)
	e.Storage, err = setup.StorageOf(o.Root, info.Storage)
	return e, err
}

func (o *setupOptions) hasSystemd() bool { return o.Root == "/" && pathExists("/run/systemd/system") }

func systemctl(ctx context.Context, commands ...string) error {
	for _, c := range commands {
		if out, err := exec.CommandContext(ctx, "systemctl", strings.Fields(c)...).CombinedOutput(); err != nil {
			return fmt.Errorf("systemctl %s: %w: %s", c, err, bytes.TrimSpace(out))
		}
	}
	return nil
}

// undoEarly turns off podman's lazy pulls, which start containers before the download ends, and returns the changed
// files. It fails if podman still uses mounted layers.
func undoEarly(ctx context.Context, o *setupOptions) ([]setup.File, error) {
	p, err := setup.Undo(setup.EarlyClient, o.Root)
	if errors.Is(err, setup.ErrNothing) || err == nil && o.print {
		return p.Files, nil
	}
	if err != nil {
		return nil, err
	}
	if os.Geteuid() != 0 && o.Root == "/" {
		return nil, fmt.Errorf("removing the service dockchain-mounts: %w", setup.ErrNotAllowed)
	}
	info, _ := o.queryPodman(ctx) // on error, fall back to the files
	storage, err := setup.StorageOf(o.Root, info.Storage)
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(o.Root, mounts.DefaultDir)
	if err := mounts.CheckUnused(dir, filepath.Join(o.Root, storage.GraphRoot)); err != nil {
		return nil, err
	}
	if o.hasSystemd() && pathExists(setup.UnitOf(o.Root)) {
		if err := systemctl(ctx, "disable --now "+setup.MountsUnit); err != nil {
			return nil, err
		}
	}
	return p.Files, mounts.Remove(dir, p.Apply) // podman fails if a configured store is missing
}
