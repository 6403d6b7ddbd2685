package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/runtimes"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/mounts"
)

// undoEarly turns off early starts for client, and returns what has changed. It fails if the client still needs the
// mount service. The service stays as long as another client is set up for it.
func undoEarly(ctx context.Context, client string, o *setupOptions) (setup.Plan, error) {
	steps, err := setup.UndoEarly(client, o.Root)
	if err != nil || len(steps) == 0 {
		return setup.Plan{}, err
	}
	u := earlyUndo{
		setupOptions: o,
		steps:        steps,
		result:       steps.Summary(client),
		dir:          filepath.Join(o.Root, setup.MountsDir(o.Root, client)),
		others:       slices.DeleteFunc(setup.EarlyClients(o.Root), func(c string) bool { return c == client }),
	}
	u.result.Next = "nothing: " + client + " downloads images before it starts them"
	switch {
	case o.print:
	case os.Geteuid() != 0 && o.Root == "/":
		err = fmt.Errorf("removing the service dockchain-mounts: %w", setup.ErrNotAllowed)
	case client == "podman":
		err = u.undoPodman(ctx)
	default:
		err = u.undoSnapshotter(ctx, client)
	}
	return u.result, err
}

type earlyUndo struct {
	*setupOptions
	steps  setup.Steps
	result setup.Plan
	dir    string   // the mount service's directory
	others []string // the clients that keep starting images early
}

func (u *earlyUndo) undoPodman(ctx context.Context) error {
	info, _ := u.queryPodman(ctx) // on error, fall back to the files
	storage, err := setup.StorageOf(u.Root, info.Storage)
	if err != nil {
		return err
	}
	if err := mounts.CheckUnused(u.dir, filepath.Join(u.Root, storage.GraphRoot)); err != nil {
		return err
	}
	return u.apply(ctx, u.hasSnapshots())
}

func (u *earlyUndo) undoSnapshotter(ctx context.Context, client string) error {
	if err := mounts.CheckSnapshotsUnused(u.dir); err != nil {
		return err
	}
	keep := u.hasSnapshots()
	if keep && u.Root == "/" {
		shared := slices.ContainsFunc(u.others, func(c string) bool { return c != "podman" })
		err := runtimes.RemoveSnapshots(ctx, setup.ContainerdSocket(u.Root), func(namespace string) bool {
			return !shared || runtimes.IsDockerNamespace(namespace) == (client == "docker")
		})
		if errors.Is(err, mounts.ErrInUse) {
			return err
		}
		removed, removeErr := mounts.RemoveIncomplete(ctx, u.dir, setup.ContainerdSocket(u.Root))
		if err = errors.Join(err, removeErr); removed != nil {
			u.result.Notes = append(u.result.Notes,
				"these incomplete images were removed; pull them again: "+strings.Join(removed, ", "))
		}
		// Undo must also work if the daemons are broken. The files then stay, to match containerd's metadata.
		if keep = err != nil; keep {
			u.result.Notes = append(u.result.Notes, fmt.Sprintf(
				"the snapshots in %s were kept; to remove them, repeat the setup and --undo: %v", u.dir, err))
		}
	}
	if !u.hasSystemd() {
		u.result.Next = "restart " + daemonsOf(client)
		return u.apply(ctx, keep)
	}
	if err := u.apply(ctx, keep); err != nil {
		return err
	}
	return restartDaemons(ctx, client)
}

func (u *earlyUndo) hasSnapshots() bool {
	entries, _ := os.ReadDir(filepath.Join(mountpaths.SnapshotterDir(u.dir), "snapshots"))
	return len(entries) > 0
}

// removes reports whether the undo deletes the file of a systemd unit.
func (u *earlyUndo) removes(unit string) bool {
	return slices.ContainsFunc(u.result.Files, func(f setup.File) bool {
		return filepath.Base(f.Path) == unit && f.Action == setup.Remove
	})
}

// apply stops the units that are no longer needed, restores the configuration, and deletes the service's data.
func (u *earlyUndo) apply(ctx context.Context, keepSnapshots bool) (err error) {
	for _, unit := range []string{setup.MountsSocket, setup.MountsUnit} {
		if u.hasSystemd() && u.removes(unit) {
			if err := systemctl(ctx, "disable --now "+unit); err != nil {
				return err
			}
		}
	}
	if len(u.others) == 0 && !keepSnapshots {
		err = mounts.Remove(u.dir, u.steps.Apply) // podman fails if a configured store is missing
	} else {
		err = u.steps.Apply()
	}
	if err != nil || !u.hasSystemd() {
		return err
	}
	if len(u.others) == 0 {
		return errors.Join(mounts.UnmountComplete(u.dir), systemctl(ctx, "daemon-reload")) // of snapshots that were kept
	}
	if u.removes(setup.MountsSocket) && !keepSnapshots { // the service has stopped with its socket
		err = mounts.RemoveSnapshots(u.dir)
	}
	return errors.Join(err, systemctl(ctx, "daemon-reload", "start "+setup.MountsUnit))
}
