package early

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/amounts"
	"github.com/dockchains/dockchain/internal/layerindex"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/peers"
)

// checkHere compares the layers that are here with what their author signed, and gives the others.
func (s *Starter) checkHere(ctx context.Context, all []*layer) (missing []*layer, err error) {
	packed := int64(0)
	for _, l := range all {
		s.mu.Lock()
		known := s.layers[l.ID]
		l.Whole = known != nil && known.Whole && known.isSame(l) && s.isHere(l.digest(), l.Size)
		s.mu.Unlock()
		switch {
		case l.Whole:
		case s.isHere(l.blob(), l.blobSize()):
			packed += l.PackedSize
		default:
			missing = append(missing, l)
		}
	}
	if packed > mostUnpackedNow {
		return nil, fmt.Errorf("more than %s of its gzip files are here already", amounts.Bytes(mostUnpackedNow))
	}
	for _, l := range all {
		if !l.Whole && !slices.Contains(missing, l) {
			if err := s.check(ctx, l.Mount); err != nil {
				return nil, err
			}
			l.Whole = true
		}
	}
	return missing, nil
}

func (l *layer) isSame(as *layer) bool { return l.Index == as.Index && l.Packed == as.Packed }

var errOtherIndex = errors.New("the layer has other files than the index that its author signed")

// check has the tar of a layer be here whose blob is, and compares it with its index.
func (s *Starter) check(ctx context.Context, m Mount) (err error) {
	if m.Packed != "" {
		err = s.unpack(ctx, m)
	}
	var found made
	if err == nil {
		found, err = s.giver.of(ctx, s, digest.Digest(m.Digest))
	}
	if err == nil && (digest.FromBytes(found.index).String() != m.Index || found.tar != "") || errors.Is(err, layerindex.ErrUnfit) {
		return errOtherIndex
	}
	return err
}

// watch notices when a layer has become whole, by whichever road.
func (s *Starter) watch(ctx context.Context, c *coming) {
	for !s.settleWhole(ctx, c) && s.isComing(c) && peers.Pause(ctx, 200*time.Millisecond) {
	}
}

func (s *Starter) isComing(c *coming) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.coming[c.digest] == c
}

// settleWhole compares a layer with its index if it is whole, and reports whether that is done.
func (s *Starter) settleWhole(ctx context.Context, c *coming) bool {
	if _, err := s.Blobs.Use(c.blob()); err != nil {
		return false
	}
	err := s.hashAgain(ctx, c)
	if err == nil {
		err = s.check(ctx, c.Mount)
	}
	switch {
	case err == nil:
		s.settle(c.digest, "")
	case errors.Is(err, errOtherIndex):
		s.settle(c.digest, err.Error())
	default: // as on a full disk
		s.log.Debug("a mounted layer cannot be compared with its index", "digest", c.digest, "err", err)
		peers.Pause(ctx, longestPause)
		return false
	}
	return true
}

// hashAgain removes a layer unless it has its digest. Pieces that were written beside the swarm are known only by what
// one author signed, and the swarm may have verified others in their place, for another author's image.
func (s *Starter) hashAgain(ctx context.Context, c *coming) error {
	s.writing.Lock() // the last one is written
	taken := c.taken.Load()
	s.writing.Unlock()
	if _, err := s.Blobs.Stat(c.digest); err != nil || taken == 0 {
		return nil // a tar is hashed when it is unpacked
	}
	err := s.Blobs.Verify(ctx, c.digest)
	if errors.Is(err, blobs.ErrDigestMismatch) {
		return errors.Join(errOtherIndex, s.Blobs.Delete(c.digest))
	}
	return err
}
