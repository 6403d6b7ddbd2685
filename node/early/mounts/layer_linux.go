package mounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
)

// sourceTimeout limits a request to the node for a layer's index.
const sourceTimeout = 30 * time.Second

func infoPath(dir, id string) string { return filepath.Join(dir, "layers", id+".info") }

func nestedMountPoint(dir, id string) string { return filepath.Join(dir, "mounts", id) }
func flatMountPoint(dir, id string) string   { return filepath.Join(layerDir(dir, id), "diff") }

func (l *layer) mountPoint(dir string) string {
	if l.Nested {
		return nestedMountPoint(dir, l.ID)
	}
	return flatMountPoint(dir, l.ID)
}

// filesDir returns the root directory of l's files.
func (l *layer) filesDir(dir string) string {
	if l.Nested {
		return filepath.Join(l.mountPoint(dir), "diff")
	}
	return l.mountPoint(dir)
}

// layerIDOf returns the ID of the nested layer whose files are in dir.
func layerIDOf(dir string) string { return filepath.Base(filepath.Dir(dir)) }

// update mounts, remounts or unmounts the layer l so that it matches m, the state that the node requests for it.
func (s *service) update(ctx context.Context, l *layer, m api.Mount) error {
	isNew := m.Offered != l.Offered
	// The page cache keeps what was read under other piece hashes, even if the loop device gets a new file.
	isOther := m.Index != l.Index || m.Size != l.Size || (!l.Plain && m.Pieces != l.Pieces)
	if (l.unplanned || isNew) && l.pieces != nil {
		s.relocate(ctx, l)
	}
	if l.unplanned = false; isNew {
		l.lastUsed, l.hiddenAt = time.Now(), time.Time{}
	}
	if m.Broken != "" || isOther {
		s.withdraw(l)
	}
	if isOther || m.Packed != l.Packed {
		l.verdict = nil
	}
	if m.Packed != l.Packed && !m.Whole { // the tar says nothing about another blob
		_ = os.Remove(tarPath(s.Dir, l.ID))
	}
	retries := isNew || m.Whole != l.Whole
	l.Mount = m
	if m.OldPodman && l.GraphRoot == "" {
		l.GraphRoot = cmp.Or(s.Podman, defaultGraphRoot)
	}
	if l.mounted && m.Whole && !l.Plain {
		if err := s.mount(l); err != nil {
			return err
		}
	}
	switch {
	case m.Broken != "":
		return errors.New(m.Broken)
	case l.mounted && !s.canRebuild(l), l.Chain != "" && !l.isAttached():
		return nil
	case s.checkErr != nil:
		return s.checkErr
	case !retries && l.failed != "":
		return errors.New(l.failed)
	}
	if err := s.prepare(ctx, l); err != nil {
		return err
	}
	return s.mount(l)
}

// relocate asks for the paths of the arriving layer l again. They change if the node has lost its data.
func (s *service) relocate(ctx context.Context, l *layer) {
	src, err := s.source(ctx, l)
	socket, statErr := os.Stat(s.Socket)
	if err == nil && statErr == nil {
		l.File, l.Partial, l.Blob, l.Owner = src.File, src.Partial, src.Blob, ownerOf(socket)
		l.pieces.layer.Store(new(*l))
	}
}

// canRebuild reports whether l is a layer of podman with a stale mount, and can now get a new one. A layer of containerd
// gets that when it settles.
func (s *service) canRebuild(l *layer) bool {
	parent := s.layers[l.Parent]
	return l.Chain == "" && l.Plain && (l.Slot == 0 || !l.hasCurrentImage(s.Dir)) && (parent == nil || parent.Nested)
}

func (s *service) source(ctx context.Context, l *layer) (api.MountSource, error) {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	return s.reads.node.MountSource(ctx, l.ID)
}

// prepare fetches the index of l from the node, and writes the EROFS image and torrent info needed to mount it.
func (s *service) prepare(ctx context.Context, l *layer) error {
	src, err := s.source(ctx, l)
	if err != nil {
		return fmt.Errorf("asking the node for its index: %w", err)
	}
	socket, err := os.Stat(s.Socket)
	if err != nil {
		return err
	}
	if digest.FromBytes(src.Index).String() != l.Index {
		return errors.New("the index from the node does not match its digest")
	}
	if !l.Nested { // running containers keep the old mount
		s.withdraw(l)
		if err := unlinkLayer(s.Dir, l); err != nil {
			return err
		}
		l.Nested, l.File = true, ""
		if err := s.state.savePlanned(s.sorted()); err != nil {
			return err
		}
	}
	if err := s.writeImage(l, src.Index); err != nil {
		return err
	}
	l.File, l.Partial, l.Blob, l.Owner, l.Whole = src.File, src.Partial, src.Blob, ownerOf(socket), len(src.Info) == 0
	if l.Whole {
		return durable.SyncDir(filepath.Dir(imagePath(s.Dir, l.ID)))
	}
	return durable.Write(infoPath(s.Dir, l.ID), src.Info, 0o600) // it syncs the same directory
}

// writeImage writes the EROFS image of l, and unmounts the one that it replaces. It depends on the layers below, which
// must be mounted.
func (s *service) writeImage(l *layer, index []byte) error {
	if !s.ancestorsMounted(l) {
		return errors.New("a layer below it is not mounted")
	}
	tree, err := layerindex.Parse(index, l.Size)
	if err != nil {
		return err
	}
	var below []*layer
	lowers := l.Lowers
	for lower := s.layers[l.Parent]; lower != nil; lower = s.layers[lower.Parent] {
		below, lowers = append(below, lower), append(lowers, lower.filesDir(s.Dir))
	}
	if l.Chain != "" {
		tree.ForContainerd(len(lowers) == 0)
	}
	if err := inheritDirs(tree, func() ([]string, error) { return lowers, nil }); err != nil {
		return err
	}
	l.Inexact = l.Chain != "" && tree.Inexact() != nil
	if err := tree.Nest("diff", podmanFiles(l, below)); err != nil {
		return err
	}
	path := imagePath(s.Dir, l.ID)
	defer os.Remove(path + partialSuffix)
	if err := writeTree(path+partialSuffix, tree); err != nil {
		return err
	}
	if l.mounted {
		s.withdraw(l)
	}
	return os.Rename(path+partialSuffix, path)
}

// mount mounts l, backed by its regular file if it is complete and by FUSE otherwise. If l is already mounted,
// possibly by an earlier run, mount swaps the backing file of the existing loop device.
func (s *service) mount(l *layer) error {
	at := l.mountPoint(s.Dir)
	if l.Broken != "" {
		return errors.Join(errors.New(l.Broken), unmount(at))
	}
	if l.mounted = isMounted(at); l.mounted && l.Plain {
		s.ensureTarSplit(l, 0)
		return nil
	}
	use := func(file int) (err error) {
		if l.mounted {
			return changeLoop(l.Loop, file)
		}
		if err := os.MkdirAll(at, 0o700); err != nil {
			return err
		}
		s.state.assignSlot(l)
		l.Loop, err = mountEROFS(l.image(s.Dir), file, true, at)
		l.mounted = err == nil
		return err
	}
	if l.mounted && !s.hasDevice(l) { // the service was killed before it saved l.Loop
		if err := unmount(at); err != nil {
			return err
		}
		l.mounted = false
	}
	if l.Whole {
		return s.usePlain(l, use)
	}
	return s.useFUSE(l, use)
}

// hasDevice reports whether the saved loop device number of l is still valid, judging by the device's size and the
// boot ID.
func (s *service) hasDevice(l *layer) bool {
	b, err := os.ReadFile(fmt.Sprintf("/sys/block/loop%d/size", l.Loop))
	return err == nil && string(b) == fmt.Sprintln(l.Size/blockSize) && l.Boot == bootID()
}

func bootID() string {
	b, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // on error, hasDevice relies on the size alone
	return string(b)
}

func (s *service) usePlain(l *layer, use func(file int) error) error {
	f, err := os.Open(tarPath(s.Dir, l.ID))
	isOwn := err == nil
	if !isOwn {
		f, err = l.open(l.File)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || info.Size() != l.Size {
		return errors.Join(fmt.Errorf("%s does not have %d bytes", l.File, l.Size), err)
	}
	if err := use(int(f.Fd())); err != nil {
		return err
	}
	if l.pieces != nil {
		l.pieces.release()
	}
	s.ensureTarSplit(l, tarSplitTimeout)
	l.Plain, l.readsOwnTar, l.pieces, l.Boot = true, isOwn, nil, bootID()
	_ = os.Remove(infoPath(s.Dir, l.ID)) // absent if the layer was complete from the start
	return nil
}

func (s *service) useFUSE(l *layer, use func(file int) error) error {
	p, err := s.openPieces(l)
	if err != nil {
		return err
	}
	server, err := withFUSE(s.Dir, l.Size, p.readAt, use)
	if err != nil {
		return err
	}
	l.Plain, l.pieces, l.server, l.Boot = false, p, server, bootID()
	return nil
}

func (s *service) openPieces(l *layer) (*pieceReader, error) {
	info, err := os.ReadFile(infoPath(s.Dir, l.ID))
	if err != nil {
		return nil, err
	}
	return s.reads.newReader(l, info)
}

// withdraw unmounts l. If the layer was incomplete, containers that still use it get read errors from now on.
func (s *service) withdraw(l *layer) {
	if l.cancelTarSplit != nil {
		l.cancelTarSplit()
	}
	if l.pieces != nil {
		l.pieces.withdrawn.Store(true)
		l.pieces.release()
	}
	if err := unmount(l.mountPoint(s.Dir)); err != nil {
		s.log.Warn("cannot unmount a layer", "digest", l.Digest, "err", err)
	}
	l.mounted, l.Plain, l.pieces, l.cancelTarSplit = false, false, nil, nil
}

// removeLayer removes the files of a layer that is not mounted.
func removeLayer(dir string, l *layer) error {
	if isMounted(l.mountPoint(dir)) {
		return errors.New("it is still mounted")
	}
	errs := []error{unlinkLayer(dir, l)}
	for _, path := range []string{
		l.mountPoint(dir), imagePath(dir, l.ID), infoPath(dir, l.ID), tarSplitPath(dir, l.ID),
		tarPath(dir, l.ID), tarPath(dir, l.ID) + partialSuffix, imagePath(dir, l.ID) + partialSuffix,
	} {
		errs = append(errs, os.RemoveAll(path))
	}
	return errors.Join(errs...)
}
