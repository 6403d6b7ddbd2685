package remotesearch

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	maxRecent = 1024
	// maxLogsPerResult limits the sharers whose logs are fetched for one image.
	maxLogsPerResult = maxAsked * maxSharers
	// senderTimeout is how long the index node that sent a result gets to deliver its log, before others are asked.
	senderTimeout = 3 * time.Second
)

// RecentDeps are the dependencies of [Recent].
type RecentDeps struct {
	Ledger *ledger.Ledger
	Names  nameParser
	Syncer syncer
}

type nameParser interface {
	ParseTarget(text string) (authorlog.Target, error)
	ParseUpstreamRef(text string) (upstream.Ref, bool, error)
}

type syncer interface {
	CatchUpOnDemand(ctx context.Context, author ledger.AuthorID, from peer.ID) error
	Require(context.Context, ledger.AuthorID)
}

// Recent remembers the remote results that the user has seen, so that the next command can use their names. A short
// id, or the name of another registry's image, does not say which log to fetch.
type Recent struct {
	deps    RecentDeps
	log     *slog.Logger
	results *lru.LRU[recentKey, recentResult]
}

type recentKey struct {
	signer ledger.AuthorID // the author, or the sharer of another registry's image
	ref    string
}

type recentResult struct {
	index.Record
	from peer.ID
}

// NewRecent returns an empty Recent.
func NewRecent(deps RecentDeps, log *slog.Logger) *Recent {
	return &Recent{deps: deps, log: log, results: lru.New[recentKey, recentResult](maxRecent)}
}

// Add remembers results.
func (r *Recent) Add(results ...Result) {
	for _, result := range results {
		h := result.Hit()
		rec := index.Record{Author: h.Author, Repo: h.Repo, Tag: h.Tag, Digest: h.Digest, Infohash: h.Infohash}
		if s := result.Entry.Share; s != nil {
			rec.Digest, rec.Infohash = s.Root().Digest, s.Infohash
		}
		r.results.Set(recentKey{result.Entry.Author, rec.Ref()}, recentResult{rec, result.From})
	}
}

// Records returns the name, digest and infohash of each result. A nil Recent has none.
func (r *Recent) Records() (all []index.Record) {
	if r == nil {
		return nil
	}
	for _, result := range r.results.All() {
		all = append(all, result.Record)
	}
	return all
}

// FetchLogs fetches the missing logs behind target, if it is the name or the magnet link of a recent result.
func (r *Recent) FetchLogs(ctx context.Context, target string) {
	if r.results.Len() == 0 {
		return
	}
	matches, senders := r.matcher(target), map[ledger.AuthorID]peer.ID{}
	for key, result := range r.results.All() {
		if matches(result.Record) && len(senders) < maxLogsPerResult {
			senders[key.signer] = result.from
		}
	}
	var wg sync.WaitGroup
	for author, from := range senders {
		if _, stored := storedVersion(r.deps.Ledger, author); !stored {
			wg.Go(func() { r.fetchLog(ctx, author, from) })
		}
	}
	wg.Wait()
}

// matcher returns a function that reports whether target needs the log of a result.
func (r *Recent) matcher(target string) func(index.Record) bool {
	if ref, ok, _ := r.deps.Names.ParseUpstreamRef(target); ok {
		return func(rec index.Record) bool {
			return rec.Author == "" && rec.Repo == ref.Name() && (rec.Tag == ref.Tag || rec.Digest == ref.Digest)
		}
	}
	switch t, err := r.deps.Names.ParseTarget(target); {
	case err != nil:
		return func(index.Record) bool { return false }
	case t.Author != "":
		return func(rec index.Record) bool { return rec.Author == t.Author }
	default:
		return func(rec index.Record) bool { return rec.Infohash == t.Infohash() }
	}
}

func (r *Recent) fetchLog(ctx context.Context, author ledger.AuthorID, sender peer.ID) {
	defer r.deps.Syncer.Require(ctx, author) // the sender may have held back a revocation
	if sender == "" {
		return
	}
	attempt, cancel := context.WithTimeout(ctx, senderTimeout)
	defer cancel()
	if err := r.deps.Syncer.CatchUpOnDemand(attempt, author, sender); err != nil {
		r.log.Debug("cannot fetch a log from an index node", "author", author, "peer", sender, "err", err)
	}
}
