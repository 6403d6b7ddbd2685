package remotesearch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// tailEntries is how many of a log's last entries are searched for its newest releases.
	tailEntries = 512
	// A node builds buildBurst excerpts at once, and one more per buildInterval. It caches the last cachedExcerpts.
	buildBurst     = 8
	buildInterval  = 10 * time.Second
	cachedExcerpts = 4
)

type builtExcerpt struct {
	excerptRequest
	wire wireExcerpt
}

// handleExcerpt answers an index node. Every node does so for the logs that it stores.
func (s *Server) handleExcerpt(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	var theirs excerptRequest
	if err := peers.DecodeStrict(req, &theirs); err != nil {
		return nil, err
	}
	if _, err := ledger.ParseAuthorID(string(theirs.Author)); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	// A log with only its first entry has no releases, and may be hidden from peers.
	ours, _ := storedVersion(s.deps.Ledger, theirs.Author)
	if ours.Size < 2 || ours.before(theirs.version) {
		return peers.Encode(wireExcerpt{}), nil
	}
	release, err := s.limiter.acquire(ctx, from)
	if err != nil {
		return nil, err
	}
	defer release()
	x, _ := s.built.Get(theirs.Author)
	if x.version != ours {
		if x, err = s.buildExcerpt(ctx, logVersion{theirs.Author, ours}); err != nil {
			return nil, err
		}
		s.built.Set(x.Author, x)
	}
	if !theirs.isWorseThan(x.excerptRequest) {
		return peers.Encode(wireExcerpt{}), nil
	}
	return peers.Encode(x.wire), nil
}

func (s *Server) buildExcerpt(ctx context.Context, log logVersion) (x builtExcerpt, _ error) {
	if s.deps.Lag().Total > 0 || !s.builds.Allow() {
		return x, fmt.Errorf("%w: cannot build an excerpt now", sentinel.ErrPeerBusy)
	}
	wanted, err := s.excerptEntries(ctx, log)
	if err != nil {
		return x, err
	}
	head, err := s.deps.Ledger.Prove(ctx, log.Author, log.Size-1)
	if err != nil {
		return x, err
	}
	x.wire.Head = head.Encode()
	var releases []*ledger.Entry
	space, seen := maxProofBytes-len(x.wire.Head), map[uint64]bool{}
	for _, entry := range wanted {
		if seen[entry] {
			continue
		}
		seen[entry] = true
		proof, e, err := s.prove(ctx, log.Author, entry)
		if err != nil || e.Release == nil {
			continue // revoked, replaced or blocked
		}
		if len(proof) > space || len(releases) == maxExcerptProofs {
			break
		}
		space -= len(proof)
		x.wire.Proofs, releases = append(x.wire.Proofs, proof), append(releases, e)
	}
	if now, _ := storedVersion(s.deps.Ledger, log.Author); now != log.version {
		return x, fmt.Errorf("%w: the log is growing", sentinel.ErrPeerBusy)
	}
	x.excerptRequest = excerptRequest{log, coverageOf(releases)}
	return x, ctx.Err()
}

// excerptEntries returns the releases for an excerpt, the most wanted first: the best tag of each repository, the
// sources of their texts, and then the newest.
func (s *Server) excerptEntries(ctx context.Context, log logVersion) ([]uint64, error) {
	q := index.Query{Author: string(log.Author), Group: true, Limit: index.MaxWindow}
	hits, _, err := s.deps.Index.Search(ctx, q)
	if err != nil {
		return nil, err
	}
	hits = slices.SortedFunc(slices.Values(hits), func(a, b index.Hit) int { return cmp.Compare(b.Index, a.Index) })
	var best, sources, newest []uint64
	for _, h := range hits {
		if h.Author == log.Author && len(best) < maxExcerptProofs {
			best, sources = append(best, h.Index), append(sources, s.describedBy(q, h)...)
		}
	}
	err = s.deps.Ledger.EntriesOf(ctx, log.Author, log.Size-min(log.Size, tailEntries), func(e *ledger.Entry) error {
		if r := e.Release; r != nil && !image.IsBesideTag(r.Tag) {
			if current, _ := s.deps.Ledger.Tagged(e.Author, r.Repo, r.Tag); current == e.Index {
				newest = append(newest, e.Index)
			}
		}
		return nil
	})
	slices.Reverse(newest)
	return slices.Concat(best, sources, newest), err
}
