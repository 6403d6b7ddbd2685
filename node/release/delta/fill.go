package delta

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
)

// fillTimeout limits the time spent finding the parts of a new layer that local layers already contain, and copying
// them.
const fillTimeout = 45 * time.Second

// errNoCommonChunks stops splitting a local layer into chunks when it has none in common with the layer being
// downloaded.
var errNoCommonChunks = errors.New("the old layer is unlike the new one")

// fillUncompressed is Fill for an uncompressed layer. It keeps any data from an interrupted download.
func (r *reuse) fillUncompressed(ctx context.Context) (_ Filled, isListed bool) {
	u, l := r.updater, r.layer
	if u.rates.hasFasterPeer(l.Sources.All()) {
		return Filled{}, false
	}
	path := u.deps.Blobs.Partial(l.Blob.Digest)
	if path == "" {
		return Filled{}, false
	}
	var chunking sync.WaitGroup
	defer chunking.Wait()
	old, known := u.repoLayers(ctx, l)
	if len(old) == 0 && (known || !u.hasLists()) {
		return Filled{}, false // the repository's layers are compressed, or there are no layers to compare with
	}
	chunkCtx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	if len(old) > 0 && u.lists.dir != "" { // chunk the old layer while the peer chunks the new one
		chunking.Go(func() { _, _ = u.ChunkList(chunkCtx, old[0]) })
	}
	list, began := r.chunkList(ctx)
	if list == nil {
		return Filled{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, fillTimeout)
	defer cancel()
	defer r.reportWork(ctx)()
	f := layerFiller{updater: u, stop: stop, path: path, size: l.Blob.Size, wanted: chunks.NewWanted(list)}
	begun, err := f.resume(ctx)
	if err != nil { // the swarm still verifies the existing pieces
		u.log.Debug("cannot scan a partial download for chunks", "digest", l.Blob.Digest, "err", errors.Join(err, f.close()))
		return Filled{}, true
	}
	err = f.copyFromLayers(ctx, u.orderBases(old, list.Sketch()))
	if err := errors.Join(err, f.close()); err != nil {
		u.log.Warn("cannot copy all local chunks of a layer", "digest", l.Blob.Digest, "err", err)
	}
	u.rates.recordCopy(f.copied, time.Since(began))
	u.log.Debug("copied local chunks of a layer",
		"digest", l.Blob.Digest, "size", l.Blob.Size, "here", f.copied, "elapsed", time.Since(began))
	if f.copied == 0 && !begun {
		return Filled{}, true
	}
	return Filled{Reused: f.copied, Missing: f.wanted.Missing()}, true
}

// hasLists reports whether any local layer has been split into chunks that a download could reuse.
func (u *Updater) hasLists() bool {
	u.loadSketches()
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.sketches) > 0
}

// orderBases returns the local layers to copy chunks from, in order. The layers in old, from the same repository, come
// first. Other layers whose content resembles wanted follow.
func (u *Updater) orderBases(old []digest.Digest, wanted chunks.Sketch) []digest.Digest {
	for _, d := range u.similarLayers(wanted) {
		if !slices.Contains(old, d) {
			old = append(old, d)
		}
	}
	return old[:min(len(old), maxBaseLayers)]
}

// A layerFiller copies chunks from local layers into the partial file of a new layer.
type layerFiller struct {
	updater *Updater
	stop    context.CancelCauseFunc // stops splitting local layers into chunks in the background
	path    string
	size    int64
	wanted  *chunks.Wanted
	dst     *os.File // the new layer's partial file; nil until there is something to copy
	copied  int64
	buf     []byte
}

// copyFromLayers copies matching chunks from each of the given local layers in turn, until the new layer is complete.
func (f *layerFiller) copyFromLayers(ctx context.Context, layers []digest.Digest) error {
	for _, d := range layers {
		if f.wanted.Left() == 0 || ctx.Err() != nil {
			return nil
		}
		list := f.chunkList(ctx, d)
		if list == nil {
			continue
		}
		if err := f.copyChunks(ctx, d, f.wanted.Find(list)); err != nil {
			return err
		}
	}
	return nil
}

// chunkList returns the chunk list of the local layer d. It returns nil if d cannot be split into chunks, or differs
// too much from the layer being downloaded to be worth splitting.
func (f *layerFiller) chunkList(ctx context.Context, d digest.Digest) chunks.List {
	size, err := f.updater.deps.Blobs.Stat(d)
	if err != nil {
		return nil
	}
	if l, ok := f.updater.cachedList(d, size); ok {
		return l
	}
	old, err := f.updater.deps.Gates.OpenReusable(ctx, d)
	if err != nil {
		return nil
	}
	defer old.Close()
	if !f.wanted.Resembles(old, size) {
		f.stop(errNoCommonChunks)
		return nil
	}
	l, err := f.updater.ChunkList(ctx, d)
	if err != nil {
		return nil
	}
	return l
}

// copyChunks copies the given chunks from the local layer d into the layer being downloaded. If a chunk's hash does
// not match, it skips the chunk, drops d's cached chunk list and marks d as possibly damaged.
func (f *layerFiller) copyChunks(ctx context.Context, d digest.Digest, all []chunks.Copy) error {
	if len(all) == 0 {
		return nil
	}
	old, err := f.updater.deps.Gates.OpenReusable(ctx, d) // an open file survives garbage collection
	if err != nil {
		for _, c := range all {
			f.wanted.Lacks(c)
		}
		return nil
	}
	defer old.Close()
	if err := f.open(); err != nil {
		return err
	}
	damaged := 0
	for len(all) > 0 && ctx.Err() == nil {
		n := contiguousChunks(all)
		wrong, err := f.copyRun(old, all[:n])
		if err != nil {
			return err
		}
		damaged += wrong
		all = all[n:]
	}
	for _, c := range all {
		f.wanted.Lacks(c)
	}
	if damaged > 0 {
		f.updater.log.Warn("a layer on the disk is damaged", "digest", d, "chunks", damaged)
		f.updater.lists.drop(d)
		f.updater.deps.LocalImages.MarkSuspect(image.TorrentBlob{Digest: d})
	}
	return nil
}

// maxReadSize limits a single read when copying chunks from a local layer, in bytes.
const maxReadSize = 1 << 20

// contiguousChunks returns how many leading chunks are adjacent in both source and destination, up to maxReadSize
// bytes.
func contiguousChunks(all []chunks.Copy) int {
	n, length := 1, int64(all[0].Len)
	for n < len(all) && all[n].From == all[0].From+length && all[n].To == all[0].To+length &&
		length+int64(all[n].Len) <= maxReadSize {
		length += int64(all[n].Len)
		n++
	}
	return n
}

// copyRun copies the adjacent chunks in run from the local layer old into the layer being downloaded. It returns how
// many it skipped because their hash did not match.
func (f *layerFiller) copyRun(old *os.File, run []chunks.Copy) (wrong int, err error) {
	last := run[len(run)-1]
	b := f.buf[:last.From+int64(last.Len)-run[0].From]
	n, _ := old.ReadAt(b, run[0].From) // a read error shows up as a hash mismatch
	clear(b[n:])
	for i, c := range run {
		if chunks.Sum(b[c.From-run[0].From:][:c.Len]) == c.Hash {
			continue
		}
		if i > 0 { // the earlier chunks matched
			if _, err := f.copyRun(old, run[:i]); err != nil {
				return 0, err
			}
		}
		f.wanted.Lacks(c)
		if i+1 < len(run) {
			wrong, err = f.copyRun(old, run[i+1:])
		}
		return wrong + 1, err
	}
	f.copied += int64(len(b))
	_, err = f.dst.WriteAt(b, run[0].To)
	return 0, err
}

// resume opens the partial file of an interrupted download and marks its correct chunks as present. Without this,
// incomplete torrent pieces would be downloaded again in full. It reports whether the file existed.
func (f *layerFiller) resume(ctx context.Context) (begun bool, err error) {
	f.dst, err = os.OpenFile(f.path, os.O_RDWR, 0o600)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("opening the partial download: %w", err)
	}
	f.buf = make([]byte, maxReadSize)
	if err := f.dst.Truncate(f.size); err != nil {
		return false, err
	}
	zeros := make([]byte, chunks.MaxChunk)
	empty := map[uint32]uint64{} // hashes of all-zero chunks by length; the file may be mostly zeros
	f.wanted.Keep(func(at int64, c chunks.Chunk) bool {
		b := f.buf[:c.Len]
		if ctx.Err() != nil {
			return false
		}
		if _, err := f.dst.ReadAt(b, at); err != nil {
			return false
		}
		if !bytes.Equal(b, zeros[:c.Len]) {
			return chunks.Sum(b) == c.Hash
		}
		if empty[c.Len] == 0 {
			empty[c.Len] = chunks.Sum(b)
		}
		return empty[c.Len] == c.Hash
	})
	return true, context.Cause(ctx)
}

func (f *layerFiller) open() (err error) {
	if f.dst != nil {
		return nil
	}
	if f.dst, err = os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
		return fmt.Errorf("making the partial download: %w", err)
	}
	f.buf = make([]byte, maxReadSize)
	return f.dst.Truncate(f.size)
}

func (f *layerFiller) close() error {
	if f.dst == nil {
		return nil
	}
	return f.dst.Close()
}
