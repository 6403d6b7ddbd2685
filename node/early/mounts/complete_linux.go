package mounts

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/early/snapshotter"
	"github.com/dockchains/dockchain/node/image/layerindex"
)

const (
	// maxCompleteLayers limits the mounts of complete layers. containerd unpacks any further ones.
	maxCompleteLayers = 1000
	// mountFailurePause is how long containerd unpacks all layers after the kernel has refused one.
	mountFailurePause = 10 * time.Minute
)

// completeLayers mounts the tars in containerd's snapshots. It implements [snapshotter.Tars], and never waits for the
// node.
type completeLayers struct {
	dir      string
	state    *stateFile
	checkErr error // the result of Check; if set, new layers are unpacked
	log      *slog.Logger

	mu       sync.Mutex
	layers   map[string]*layer // by ID
	failedAt time.Time         // when the kernel last refused a mount
}

// newCompleteLayers mounts the layers of the previous run.
func newCompleteLayers(
	dir string, layers map[string]*layer, state *stateFile, checkErr error, log *slog.Logger,
) *completeLayers {
	c := &completeLayers{dir: dir, state: state, checkErr: checkErr, log: log, layers: layers}
	c.Prune()
	for _, l := range layers {
		l.mounted = isMounted(l.mountPoint(dir))
		l.needsFiles = c.distrustsMounts()
		l.isStale = l.needsFiles || !l.hasCurrentImage(dir)
		l.isDamaged = !l.mounted && l.Unsynced && !hasDigest(l.File, digest.Digest(l.Digest))
		if l.mounted && (l.Slot == 0 || l.Unsynced) { // the mount lacks its own inode numbers, or direct I/O
			l.mounted = unmount(l.mountPoint(dir)) != nil
		}
		state.assignSlot(l)
		if !l.mounted && !l.isDamaged {
			c.remount(l)
		}
	}
	_ = state.saveComplete(layers) // at worst, the next run mounts them again
	return c
}

// distrustsMounts reports whether the layers of earlier runs must be unpacked too. A check that found no space says
// nothing about their mounts, and unpacking them would fail.
func (c *completeLayers) distrustsMounts() bool { return c.checkErr != nil && !isDiskFull(c.checkErr) }

func hasDigest(path string, want digest.Digest) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	got, err := digest.FromReader(f)
	return err == nil && got == want
}

// remount mounts l, or else has it unpacked.
func (c *completeLayers) remount(l *layer) {
	if err := c.mount(l, nil); err != nil {
		l.needsFiles = true
		c.log.Warn("cannot mount a layer, so it is unpacked", "digest", l.Digest, "err", err)
	}
}

func (c *completeLayers) mount(l *layer, buffered *os.File) (err error) {
	l.bufferedLoop, err = mountComplete(l.image(c.dir), l.File, buffered, l.mountPoint(c.dir))
	l.mounted = err == nil
	if err != nil {
		c.failedAt = time.Now()
	}
	return err
}

func (c *completeLayers) CheckCapacity() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case len(c.layers) >= maxCompleteLayers:
		return fmt.Errorf("%d layers are mounted already", len(c.layers))
	case time.Since(c.failedAt) <= mountFailurePause:
		return errors.New("the kernel has recently refused to mount a layer")
	}
	return c.checkErr
}

func (*completeLayers) NewLoop(path string) *os.File {
	device, _ := loopOn(path, false) // Mount can do without
	return device
}

// completeLayer returns the record of t.
func completeLayer(t snapshotter.Tar) *layer {
	l := &layer{
		Mount: api.Mount{
			Chain:      completePrefix + rand.Text(),
			Digest:     t.DiffID.String(),
			Size:       t.Size,
			Packed:     t.Blob.Digest.String(),
			PackedSize: t.Blob.Size,
			Whole:      true,
		},
		File:       t.Path,
		Blob:       t.Path,
		Owner:      uint32(os.Geteuid()),
		Plain:      true,
		Nested:     true,
		Created:    time.Now().UTC(),
		Namespaces: []string{t.Namespace},
		Delivered:  true,
		Unsynced:   !t.IsSynced,
	}
	l.ID = lazypull.MountIDFor(l.Mount, t.DiffID)
	return l
}

func (c *completeLayers) Mount(
	t snapshotter.Tar, isFirst bool, lowers func() ([]string, error), link func(dir string) error,
) error {
	tree, err := layerindex.Parse(t.Index, t.Size)
	if err != nil {
		return err
	}
	tree.ForContainerd(isFirst)
	err = inheritDirs(tree, lowers)
	if err := cmp.Or(err, tree.Inexact(), tree.Nest("diff", nil)); err != nil {
		return err
	}
	l := completeLayer(t)
	c.state.assignSlot(l)
	err = writeTree(imagePath(c.dir, l.ID), tree)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.layers[l.ID] = l
	if err == nil {
		err = c.save(l.ID) // first, so that a crash leaves no unknown mount
	}
	if err == nil {
		err = c.mount(l, t.Loop)
	}
	if err == nil {
		err = link(l.filesDir(c.dir))
	}
	if err != nil {
		return errors.Join(err, c.remove(l), c.save(l.ID))
	}
	return nil
}

func (c *completeLayers) Prune() {
	c.mu.Lock()
	defer c.mu.Unlock()
	var errs []error
	var removed []string
	for _, l := range c.layers {
		link := snapshotter.LinkOf(l.File)
		if link == l.filesDir(c.dir) || l.isReplacing || time.Since(l.hiddenAt) < unlinkedGrace {
			continue
		}
		errs, removed = append(errs, c.remove(l)), append(removed, l.ID)
		if !l.hiddenAt.IsZero() && link == "" { // its snapshot has ordinary files now
			errs = append(errs, os.RemoveAll(l.File))
		}
	}
	if removed == nil {
		return
	}
	if err := errors.Join(append(errs, c.save(removed...))...); err != nil {
		c.log.Warn("cannot remove a layer", "err", err)
	}
}

// remove and save require c.mu.
func (c *completeLayers) remove(l *layer) error {
	delete(c.layers, l.ID)
	return errors.Join(unmount(l.mountPoint(c.dir)), removeLayer(c.dir, l))
}

func (c *completeLayers) save(ids ...string) error {
	changed := map[string]*layer{}
	for _, id := range ids {
		changed[id] = c.layers[id]
	}
	return c.state.saveComplete(changed)
}

// admit is [service.Admit] for the complete layers among dirs. It also returns the others.
func (c *completeLayers) admit(dirs []string, use snapshotter.Use) (ok bool, others []string, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	ok = true
	for _, dir := range dirs {
		switch l := c.layers[layerIDOf(dir)]; {
		case l == nil:
			others = append(others, dir)
		case l.mounted && !use.Mapped && !l.isStale:
		case l.mounted && !use.Mapped && l.settleErr != nil && !c.distrustsMounts(): // a stale mount beats none
		case l.settleErr != nil:
			return false, nil, fmt.Errorf("dockchain cannot restore layer %s: %w; remove the image and pull it again",
				l.Digest, l.settleErr)
		default:
			ok, l.isAwaited, l.needsFiles = false, true, l.needsFiles || use.Mapped
		}
	}
	return ok, others, nil
}
