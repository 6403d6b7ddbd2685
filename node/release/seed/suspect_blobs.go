package seed

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// suspectBlobs lists blobs that may be damaged on disk. They are hashed again when their image is next fetched.
type suspectBlobs struct {
	mu  sync.Mutex
	all []digest.Digest
}

// maxSuspectBlobs limits how many blobs are remembered as possibly damaged. The oldest entries are dropped.
const maxSuspectBlobs = 4096

// MarkSuspect notes blobs that may be damaged on the disk.
func (li *LocalImages) MarkSuspect(all ...image.TorrentBlob) {
	li.suspects.mu.Lock()
	defer li.suspects.mu.Unlock()
	for _, b := range all {
		li.deps.Blobs.CheckLater(b.Digest)
		if !slices.Contains(li.suspects.all, b.Digest) {
			li.suspects.all = append(li.suspects.all, b.Digest)
		}
	}
	li.suspects.all = li.suspects.all[max(0, len(li.suspects.all)-maxSuspectBlobs):]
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

// verifySuspects rehashes the blobs in all that are marked as possibly damaged.
func (li *LocalImages) verifySuspects(ctx context.Context, all []image.TorrentBlob) {
	for _, d := range li.suspects.among(all) {
		switch err := li.deps.Blobs.Check(ctx, d); {
		case err == nil, errors.Is(err, api.ErrNoBlob), errors.Is(err, blobs.ErrDigestMismatch):
			li.suspects.remove(d)
		default:
			li.log.Warn("cannot check a blob", "digest", d, "err", err)
		}
	}
}
