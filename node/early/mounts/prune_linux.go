package mounts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/snapshotter"
)

const (
	mountTable = "/proc/self/mountinfo"
	// unlinkedGrace is how long a layer stays mounted after containerd's last link to it has gone. A starting container
	// may have just followed that link.
	unlinkedGrace = 2 * time.Second
)

// prune removes the layers that nothing uses. A layer is first hidden from podman for a while, because a pull may have
// just started to use it.
func (s *service) prune(ctx context.Context) {
	interval := min(s.Grace/4, 5*time.Second)
	if s.hasLayer(func(l *layer) bool { return l.Delivered }) {
		interval = min(interval, unlinkedGrace/2)
	}
	if len(s.layers) == 0 || time.Since(s.lastUsageCheck) < interval {
		return
	}
	s.lastUsageCheck = time.Now()
	isUsed, needed, changed := s.usage(ctx), map[string]bool{}, false
	for _, l := range slices.Backward(s.sorted()) {
		afterPull, afterUse := l.graces(s.Grace)
		switch isNeeded := needed[l.ID] || isUsed(l) || time.Since(l.lastUsed) < afterPull; {
		case isNeeded:
			needed[l.Parent], changed, l.hiddenAt = true, changed || !l.hiddenAt.IsZero(), time.Time{}
		case l.hiddenAt.IsZero():
			l.hiddenAt, changed = time.Now(), true
		case time.Since(l.hiddenAt) > afterUse:
			s.withdraw(l)
			if err := removeLayer(s.Dir, l); err != nil {
				s.log.Warn("cannot remove a layer", "digest", l.Digest, "err", err)
			}
			delete(s.layers, l.ID)
			s.released[l.ID], s.changed, changed = l.Offered, true, true
		}
	}
	if changed {
		s.publish()
	}
}

// graces returns how long l stays after a pull has asked for it, and after its last use.
func (l *layer) graces(grace time.Duration) (afterPull, afterUse time.Duration) {
	awaitsLink := l.attaching > 0 || l.attachedOffer != l.Offered
	if l.isAttached() && !awaitsLink && l.Broken == "" { // the node must first learn who used a broken layer
		return 0, min(grace/2, unlinkedGrace)
	}
	return grace, grace / 2
}

// keepDuring keeps l mounted for containerd's request with the context ctx, which links to l. The caller holds mu.
func (s *service) keepDuring(ctx context.Context, l *layer) {
	l.attaching, l.attachedOffer, l.hiddenAt = l.attaching+1, l.Offered, time.Time{}
	context.AfterFunc(ctx, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		l.attaching--
	})
}

// usage returns a function that reports whether podman or containerd uses a layer. If in doubt, it says yes.
func (s *service) usage(ctx context.Context) func(*layer) bool {
	var users, linked map[string][]string
	var table []byte
	var err error
	if s.hasLayer(func(l *layer) bool { return l.Chain == "" }) {
		if users, err = layerUsers([]string{s.Podman, defaultGraphRoot}, podmanConfigDirs); err != nil {
			s.log.Debug("cannot determine which layers podman uses", "err", err)
		}
		table, _ = os.ReadFile(mountTable) // it shows running containers of "podman --root"
	}
	if s.snapshots != nil {
		if linked, err = s.snapshots.Linked(ctx); err != nil {
			s.log.Debug("cannot determine which layers containerd uses", "err", err)
			linked = nil
		}
	}
	return func(l *layer) bool {
		if l.Chain != "" {
			return (linked == nil && l.isAttached()) || linked[l.filesDir(s.Dir)] != nil || (l.canSettle() && !l.Delivered)
		}
		return users == nil || users[l.ID] != nil || strings.Contains(string(table), aliasPath(s.Dir, l.ID))
	}
}

// CheckUnused returns [ErrInUse] if podman images or containers need layers that are mounted in dir. The argument
// podman is podman's storage directory (graphroot).
func CheckUnused(dir, podman string) error {
	layers, err := loadState(dir)
	if err != nil || len(layers) == 0 {
		return err
	}
	users, err := layerUsers([]string{podman, defaultGraphRoot}, podmanConfigDirs)
	var names []string
	for id := range layers {
		names = append(names, users[id]...)
	}
	if slices.Sort(names); len(names) > 0 {
		return fmt.Errorf("%w: %s", ErrInUse, strings.Join(slices.Compact(names), ", "))
	}
	return err
}

// Remove unmounts all layers in the state directory dir and deletes it. Before that, it runs the callback named first.
// If the mount service is running in dir, Remove fails without running the callback.
func Remove(dir string, first func() error) error {
	if _, err := os.Stat(filepath.Join(StoreDir(dir), layersFile)); err != nil {
		return first() // dir is missing, or is not the service's directory
	}
	unlock, err := lock(dir)
	if err != nil {
		return err
	}
	defer unlock()
	if err := first(); err != nil {
		return err
	}
	nested, _ := filepath.Glob(nestedMountPoint(dir, "*")) // the patterns are valid
	flat, _ := filepath.Glob(flatMountPoint(dir, "*"))
	for _, at := range slices.Concat(nested, flat) {
		if err := unmount(at); err != nil {
			return fmt.Errorf("unmounting %s: %w", at, err)
		}
	}
	layers, _ := loadState(dir) // podman ignores aliases that stay behind
	for _, l := range layers {
		if err := removeOwnAlias(l); err != nil {
			return err
		}
	}
	err = errors.Join(RemoveSnapshots(dir), os.RemoveAll(dir))
	if left, listErr := filesys.ListDir(dir); listErr == nil && len(left) == 0 {
		return nil // dir itself stays if it is a mount point
	}
	return err
}

// RemoveSnapshots deletes containerd's snapshots in the state directory dir. The mount service must be stopped.
func RemoveSnapshots(dir string) error { return snapshotter.RemoveAll(mountpaths.SnapshotterDir(dir)) }

// UnmountComplete unmounts containerd's complete layers in the state directory dir, and keeps their files. The mount
// service must be stopped. It mounts them again when it starts.
func UnmountComplete(dir string) error {
	_, _, complete, err := openState(dir)
	for _, l := range complete {
		err = errors.Join(err, unmount(l.mountPoint(dir)))
	}
	return err
}
