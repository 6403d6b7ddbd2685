package lazypull

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// shortReadTimeout makes reads of a layer fail fast once one read has timed out. It replaces the normal timeout until a
// peer sends a piece again.
const shortReadTimeout = 2 * time.Second

// pendingLayer is a layer that containers read while it is fetched.
type pendingLayer struct {
	api.Mount        // how the layer was to be mounted when its download began
	digest, manifest digest.Digest
	infohash, image  string
	info             digest.Digest // blob with the info dictionary
	claim            []byte        // the signed claim, for a layer of another registry
	claimant         peer.ID       // the member who signed it
	repo             string
	secretKey        digest.Digest    // see layer.SecretKey
	unreserve        func()           // ends the reservation for that file
	layout           *metainfo.Layout // the layer's piece sizes and hashes; nil if they were lost
	end              func()           // tells the download scheduler that the layer is no longer mounted

	points      *resumePoints // nil for zstd, and if the holder has sent none
	blocks      *blockTable   // only for a layer of a release that has points
	fromBlob    sync.Map      // has the pieces that were read from the blob
	crowdPieces int           // how many more come from peers for the holder's sake; guarded by the downloader's mu

	received atomic.Int64 // bytes of pieces requested directly from peers, not by the BitTorrent client
	// awaitsDownload is set while no member sends pieces, so reads depend on the download of the gzip file.
	awaitsDownload atomic.Bool
	isResumed      bool          // it began before a restart, so the node no longer knows whether its pieces took a permit
	refusals       refusalStreak // guarded by the Starter's mu

	earlierReads []orderedRead // the read order of an earlier start
	reads        []orderedRead // that of this start; guarded by the Starter's mu

	mu         sync.Mutex
	holders    []peer.ID
	lastLookup time.Time // time of the last search for holders
	readAhead  readAhead
	written    map[int]bool // the pieces that arrived since this node started
	lastError  string       // why a read failed; cleared when a piece arrives
}

func newPendingLayer(l *layer, info, index []byte) (c *pendingLayer, err error) {
	c = &pendingLayer{
		Mount:    l.Mount,
		digest:   l.digest(),
		manifest: l.Manifest,
		infohash: l.Infohash,
		image:    l.Image,
		info:     l.Info,
		claim:    l.Claim,
		claimant: l.claimant(),
		repo:     l.Repo,
		written:  map[int]bool{},

		secretKey: l.SecretKey,
		unreserve: func() {},
	}
	if err = metainfo.CheckLayerInfo(info, c.digest.Encoded(), l.Size); err == nil {
		c.layout, err = metainfo.Parse(info)
	}
	if err != nil {
		return c, err
	}
	c.readAhead = readAhead{pieceLength: c.layout.PieceLength, pieces: c.layout.NumPieces()}
	tree, err := layerindex.Parse(index, l.Size)
	if err == nil {
		c.readAhead.files = tree.LargeFiles(c.layout.PieceLength)
	}
	return c, err
}

func (c *pendingLayer) isPiece(i int) bool {
	return c.layout != nil && i >= 0 && i < c.layout.NumPieces()
}

// pendingBlob returns the pending layer with blob d, or nil. The caller holds mu.
func (s *Starter) pendingBlob(d digest.Digest) *pendingLayer {
	for _, c := range s.pending {
		if blobOf(c.Mount) == d {
			return c
		}
	}
	return nil
}

// ReadPiece downloads one piece of a mounted layer, and blocks until it is verified and written to the layer's file.
func (s *Starter) ReadPiece(ctx context.Context, req api.PieceRequest) error {
	d := digest.Digest(req.Digest)
	s.mu.Lock()
	c := s.pending[d]
	s.mu.Unlock()
	if _, err := s.deps.Blobs.Stat(d); err == nil {
		return s.deps.Blobs.Sync(d) // moves the file to where the mount service looks
	}
	if c == nil || !c.isPiece(req.Piece) {
		return fmt.Errorf("%w: no mounted layer has this piece", api.ErrNotFound)
	}
	if !c.awaitsDownload.Load() {
		defer s.deps.ReadPriority.BeginRead()()
	}
	ahead, timeout := c.recordRead(req.Piece, s.cfg.Patience)
	w := s.downloader.enqueueRead(c, req.Piece, ahead)
	defer s.downloader.leave(w)
	err := s.awaitPiece(ctx, w, timeout)
	if errors.Is(err, api.ErrTimeout) {
		s.failRead(c, timeout)
	}
	return err
}

// recordRead returns the pieces to fetch ahead after a read of piece, and how long the read may wait without data:
// timeout, capped at shortReadTimeout if an earlier read failed.
func (c *pendingLayer) recordRead(piece int, timeout time.Duration) (ahead []int, _ time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lastError != "" {
		timeout = min(timeout, shortReadTimeout)
	}
	if slices.ContainsFunc(c.earlierReads, func(r orderedRead) bool { return r.piece == piece }) {
		return nil, timeout // the read order is better than a guess
	}
	return slices.DeleteFunc(c.readAhead.after(piece), func(i int) bool { return c.written[i] }), timeout
}

// awaitPiece waits for w to be downloaded, and fails if no piece of its layer arrives for timeout. Unless the blob
// brings w, it keeps streams open to the peers that have the layer, and searches for more if none is sending.
func (s *Starter) awaitPiece(ctx context.Context, w *wantedPiece, timeout time.Duration) error {
	began := time.Now()
	if isDone := s.downloader.awaitRun(ctx, w); isDone {
		return w.err
	}
	for {
		if min(time.Since(began), s.downloader.idleTime(w.layer)) >= min(timeout/2, holdersTimeout) || s.isStored(w.layer) {
			s.downloader.tryAllWays(w)
		}
		if !s.downloader.connectHolders(w.layer) || time.Since(began) > holdersTimeout {
			s.refreshHolders(w.layer)
		}
		select {
		case <-w.done:
			return w.err
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(200 * time.Millisecond):
		}
		if s.hasPiece(w.layer, w.piece) { // from the swarm or another source
			return nil
		}
		if s.isStored(w.layer) && errors.Is(s.verdictOn(w.layer), errVerdictDue) {
			return api.ErrDownloading // the mount service may have the piece in its own tar by now
		}
		if c := w.layer; c.claim != nil && min(time.Since(began), s.downloader.idleTime(c)) > min(timeout, holdersTimeout) {
			if _, grown := s.downloaded(c); time.Since(grown) < s.cfg.Patience {
				c.awaitsDownload.Store(true)
				return api.ErrDownloading
			}
		}
		stalled := time.Since(began) > timeout && s.downloader.idleTime(w.layer) > timeout
		if stalled && !s.hasBlob(blobOf(w.layer.Mount), blobSizeOf(w.layer.Mount)) { // a stored blob is still being unpacked
			return fmt.Errorf("%w: nobody sends a piece of %s", api.ErrTimeout, w.layer.image)
		}
	}
}

// refreshHolders searches in the background for peers that have layer c, at most once in two seconds.
func (s *Starter) refreshHolders(c *pendingLayer) {
	c.mu.Lock()
	due := time.Since(c.lastLookup) > 2*time.Second
	if due {
		c.lastLookup = time.Now()
	}
	c.mu.Unlock()
	if !due {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spawn(func() {
		var found []peer.ID
		if c.claim == nil {
			found, _ = s.findHolders(s.ctx, c.infohash, []digest.Digest{blobOf(c.Mount)}, 1)
		} else {
			found = s.servingMembers(s.ctx, c)
		}
		c.addHolders(found)
		s.downloader.connectHolders(c)
	})
}

// failRead logs and records that a container's read of layer c timed out. Further timeouts are not reported until a
// piece has arrived.
func (s *Starter) failRead(c *pendingLayer, waited time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lastError != "" {
		return
	}
	asked := peers.PeerStrings(c.holders)
	s.log.Error("no peer sends the data that a container needs; its reads fail",
		"image", c.image, "digest", c.digest, "peers", asked, "elapsed", waited)
	if c.lastError = "no node that has it can be reached"; len(asked) > 0 {
		c.lastError = "these nodes had it, and send nothing: " + strings.Join(asked, ", ")
	}
}

// hasPiece reports whether a piece of layer c is on disk and matches its hash.
func (s *Starter) hasPiece(c *pendingLayer, piece int) bool {
	if _, err := s.deps.Blobs.Stat(c.digest); err == nil {
		return true
	}
	_, err := s.readPiece(c, piece)
	return err == nil
}

// readPiece reads a piece from the layer's partial file and verifies it.
func (s *Starter) readPiece(c *pendingLayer, piece int) ([]byte, error) {
	f, err := os.Open(s.deps.Blobs.Partial(c.piecesKey()))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	off, n := c.layout.Extent(piece)
	b := make([]byte, n)
	if _, err = f.ReadAt(b, off); err == nil {
		_, err = c.layout.Verify(piece, bytes.NewReader(b))
	}
	return b, err
}

// writePiece writes a verified piece to the layer's partial file. If the swarm shares that file, it finds the piece
// when it next resumes.
func (s *Starter) writePiece(c *pendingLayer, piece int, b []byte) error {
	s.writeMu.RLock()
	defer s.writeMu.RUnlock()
	if _, err := s.deps.Blobs.Stat(c.digest); err == nil || !s.isPending(c) {
		return nil
	}
	if c.secretKey == "" {
		if err := s.deps.Upstream.BeforePieces(c.piecesKey(), c.claim == nil); err != nil {
			return api.SpaceError(err)
		}
	}
	f, err := os.OpenFile(s.deps.Blobs.Partial(c.piecesKey()), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return api.SpaceError(err)
	}
	off, _ := c.layout.Extent(piece)
	_, err = f.WriteAt(b, off)
	c.awaitsDownload.Store(false)
	c.received.Add(int64(len(b)))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastError, c.written[piece] = "", err == nil
	return api.SpaceError(errors.Join(err, f.Close()))
}
