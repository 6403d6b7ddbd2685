package seed

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// suspectBlobs lists blobs that may be damaged on disk. They are hashed again when their image is next fetched.
type suspectBlobs struct {
	mu  sync.Mutex
	all []digest.Digest
}

// maxSuspectBlobs limits how many blobs are remembered as possibly damaged. The oldest entries are dropped.
const maxSuspectBlobs = 4096

// MarkSuspect notes blobs that may be damaged on the disk.
func MarkSuspect(x *Seeder, all ...image.TorrentBlob) {
	x.suspects.mu.Lock()
	defer x.suspects.mu.Unlock()
	for _, b := range all {
		x.deps.Blobs.CheckLater(b.Digest)
		if !slices.Contains(x.suspects.all, b.Digest) {
			x.suspects.all = append(x.suspects.all, b.Digest)
		}
	}
	x.suspects.all = x.suspects.all[max(0, len(x.suspects.all)-maxSuspectBlobs):]
}

// among returns the digests of the given blobs that are suspected of being damaged.
func (s *suspectBlobs) among(blobs []image.TorrentBlob) (all []digest.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range blobs {
		if slices.Contains(s.all, b.Digest) {
			all = append(all, b.Digest)
		}
	}
	return all
}

func (s *suspectBlobs) remove(d digest.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = slices.DeleteFunc(s.all, func(of digest.Digest) bool { return of == d })
}

// UseIntact records a use of the complete local image ih, and returns it. If the image has missing or damaged blobs
// and downloads are possible, it reports false so that the caller fetches them.
func UseIntact(ctx context.Context, x *Seeder, ih metainfo.Infohash) (*LocalImage, bool) {
	held, ok := x.UseLocal(ih)
	if ok && x.deps.Net != nil && !x.deps.Pause.Active() && !x.IsIntact(ctx, ih, held) {
		return nil, false
	}
	return held, ok
}

// IsIntact reports whether a local image has all its blobs, and none is known to be damaged. If not, it removes the
// image from the inventory, so that it can be fetched again.
func (s *Seeder) IsIntact(ctx context.Context, ih metainfo.Infohash, hold *LocalImage) bool {
	s.verifySuspects(ctx, hold.Map.Blobs)
	_, _, err := s.ReadLocalImage(hold.Record)
	if err == nil {
		return true
	}
	s.log.Warn("part of an image is missing on the disk", "infohash", ih, "err", err)
	s.Inventory.Remove(ih)
	s.Inventory.SetLost(ih, true)
	if s.deps.Net != nil && s.deps.Swarm != nil {
		s.Unseed(ctx, ih, hold)
	}
	return false
}

// verifySuspects rehashes the blobs in all that are marked as possibly damaged.
func (s *Seeder) verifySuspects(ctx context.Context, all []image.TorrentBlob) {
	for _, d := range s.suspects.among(all) {
		switch err := s.deps.Blobs.Check(ctx, d); {
		case err == nil, errors.Is(err, blobs.ErrNotFound), errors.Is(err, blobs.ErrDigestMismatch):
			s.suspects.remove(d)
		default:
			s.log.Warn("cannot check a blob", "digest", d, "err", err)
		}
	}
}
