package remotesearch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/descriptions"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// serveTimeout ends the work on a request for which no client waits any longer.
	serveTimeout = 2 * time.Second
	// proveBudget is the time after which a search returns the results proven so far.
	proveBudget = answerTimeout / 2
	// maxSharers limits the proofs for one image of another registry.
	maxSharers = 3
)

// ServerConfig configures a [Server].
type ServerConfig struct {
	// FullIndex makes this node an index node. Without it, the Server serves only excerpts.
	FullIndex bool
}

// ServerDeps are the dependencies of a [Server].
type ServerDeps struct {
	Net          announcer
	Ledger       *ledger.Ledger
	Index        searcher
	Excerpts     *Excerpts
	Shares       sharerLister
	Blocks       blocklist
	Descriptions *descriptions.Finder
	Lag          func() api.LogLag // returns the progress of indexing
}

type announcer interface {
	Provide(ctx context.Context, key []byte) error
}

type searcher interface {
	ranker
	Search(context.Context, index.Query) ([]index.Hit, int, error)
}

type sharerLister interface {
	Of(image string) (all []authorlog.Sharer, more int, err error)
}

type blocklist interface {
	OfEntry(*ledger.Entry) *api.Block
}

// A Server answers other nodes' searches. It never logs their words.
type Server struct {
	cfg     ServerConfig
	deps    ServerDeps
	log     *slog.Logger
	limiter *limiter
	builds  *rate.Limiter
	built   *lru.LRU[ledger.AuthorID, builtExcerpt]

	admitted, refused atomic.Uint64
}

// NewServer returns a Server.
func NewServer(cfg ServerConfig, deps ServerDeps, log *slog.Logger) *Server {
	return &Server{
		cfg:     cfg,
		deps:    deps,
		log:     log,
		limiter: newLimiter(),
		builds:  rate.NewLimiter(rate.Every(buildInterval), buildBurst),
		built:   lru.New[ledger.AuthorID, builtExcerpt](cachedExcerpts),
	}
}

// Announce announces an index node in the DHT. The host retries and repeats the announcement.
func (s *Server) Announce(ctx context.Context) {
	if !s.cfg.FullIndex {
		return
	}
	if err := s.deps.Net.Provide(ctx, peers.FullIndexKey()); err != nil {
		s.log.Debug("full index not announced yet", "err", err)
	}
}

// Operations returns the request handlers. Every node registers them, because their size limits also apply to the
// responses that it receives.
func (s *Server) Operations() []peers.Operation {
	return []peers.Operation{
		{Name: opSearch, MaxAnswer: maxResponse, Answer: s.handleSearch},
		{Name: opNewerHeads, MaxAnswer: maxResponse, Answer: s.handleNewerHeads},
		{Name: opExcerpt, MaxAnswer: maxResponse, Answer: s.handleExcerpt},
		{Name: opTexts, MaxAnswer: maxResponse, Answer: s.handleTexts},
	}
}

// Requests returns the number of requests that the limits have "admitted" and "refused".
func (s *Server) Requests() map[string]uint64 {
	return map[string]uint64{"admitted": s.admitted.Load(), "refused": s.refused.Load()}
}

// checkReady fails unless this node has a full index. Answers from one that is being rebuilt would look complete.
func (s *Server) checkReady() error {
	switch {
	case !s.cfg.FullIndex:
		return api.ErrNotFound
	case s.deps.Lag().Total > 0:
		return fmt.Errorf("%w: the index is being rebuilt", sentinel.ErrPeerBusy)
	}
	return nil
}

func (s *Server) handleSearch(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	if err := s.checkReady(); err != nil {
		return nil, err
	}
	q, err := decodeSearchRequest(req)
	if err != nil {
		return nil, err
	}
	due := time.Now().Add(proveBudget)
	return s.limited(ctx, from, func(ctx context.Context) (any, error) { return s.search(ctx, q, due) })
}

func (s *Server) handleNewerHeads(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	if err := s.checkReady(); err != nil {
		return nil, err
	}
	logs, err := decodeHeadsRequest(req)
	if err != nil {
		return nil, err
	}
	if len(logs) == 0 { // a probe
		return peers.Encode(headsResponse{}), nil
	}
	return s.limited(ctx, from, func(ctx context.Context) (any, error) { return s.newerHeads(ctx, logs), nil })
}

// limited runs respond within the limits for the peer from, and encodes its response.
func (s *Server) limited(ctx context.Context, from peer.ID, respond func(context.Context) (any, error)) ([]byte, error) {
	release, err := s.limiter.acquire(ctx, from)
	if err != nil {
		s.refused.Add(1)
		return nil, err
	}
	defer release()
	s.admitted.Add(1)
	ctx, cancel := context.WithTimeout(ctx, serveTimeout)
	defer cancel()
	res, err := respond(ctx)
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%w: the request took too long", sentinel.ErrPeerBusy)
	case errors.Is(err, index.ErrBadQuery):
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	case err != nil:
		return nil, err
	}
	return peers.Encode(res), nil
}

// search proves the best matches of q, until the response is full or due.
func (s *Server) search(ctx context.Context, q index.Query, due time.Time) (searchResponse, error) {
	hits, total, err := s.deps.Index.Search(ctx, q)
	if err != nil {
		return searchResponse{}, err
	}
	res, space := searchResponse{More: total > len(hits)}, maxProofBytes
	hits, excerpted, more, err := s.withExcerpts(ctx, q, hits)
	if err != nil {
		return searchResponse{}, err
	}
	res.More = res.More || more
	p := prover{s, q, excerpted, map[ledger.AuthorID]bool{}}
	needed, optional := s.withSources(q, hits)
	for i, h := range slices.Concat(needed, optional) {
		if ctx.Err() != nil || len(res.Results) == q.Limit || (len(res.Results) > 0 && time.Now().After(due)) {
			res.More = res.More || i < len(needed)
			break
		}
		for _, proof := range p.proofsOf(ctx, h) {
			if len(res.Results) == q.Limit || len(proof) > space {
				res.More = res.More || i < len(needed)
				continue
			}
			space -= len(proof)
			res.Results = append(res.Results, wireResult{Proof: proof, OtherTags: uint32(h.OtherTags)})
		}
	}
	return res, nil
}

// proofsOf returns the proof of a release, or those of the first sharers of another registry's image.
func (s *Server) proofsOf(ctx context.Context, q index.Query, h index.Hit) (proofs [][]byte) {
	add := func(author ledger.AuthorID, entry uint64) {
		if proof, _, err := s.prove(ctx, author, entry); err == nil {
			proofs = append(proofs, proof)
		} else {
			s.log.Debug("search result omitted", "author", author, "entry", entry, "err", err)
		}
	}
	if h.Author != "" {
		add(h.Author, h.Index)
		return proofs
	}
	sharers, _, err := s.deps.Shares.Of(h.Ref())
	if err != nil {
		s.log.Debug("search result omitted", "err", err)
	}
	for _, by := range sharers {
		if len(proofs) < maxSharers && shareMatches(q, by.Share) {
			add(by.Author, by.Entry)
		}
	}
	return proofs
}

// withSources adds the releases from which hits inherit texts. They are optional if q matches the name, because the
// client then lists the hit without them.
func (s *Server) withSources(q index.Query, hits []index.Hit) (needed, optional []index.Hit) {
	for _, h := range hits {
		needed = append(needed, h)
		for _, entry := range s.describedBy(q, h) {
			source := index.Hit{Record: index.Record{Author: h.Author, Index: entry}, OtherTags: h.OtherTags}
			if strings.Contains(h.Repo, strings.ToLower(q.Text)) {
				optional = append(optional, source)
			} else {
				needed = append(needed, source)
			}
		}
	}
	return needed, optional
}

// describedBy returns the releases from which h inherits a text. The client matches and shows only signed texts, and a
// grouped search has no other hit of that repository.
func (s *Server) describedBy(q index.Query, h index.Hit) (entries []uint64) {
	if !q.Group || h.Title+h.Description == "" {
		return nil
	}
	for _, part := range []descriptions.Part{descriptions.Title, descriptions.Description} {
		e, _ := s.deps.Descriptions.Source(h.Record, part) // the hit itself is still sent
		if e != nil && e.Index != h.Index {
			entries = append(entries, e.Index)
		}
	}
	return slices.Compact(entries)
}

func (s *Server) prove(ctx context.Context, author ledger.AuthorID, entry uint64) ([]byte, *ledger.Entry, error) {
	p, e, err := s.deps.Ledger.ProveCurrent(ctx, author, entry)
	if err != nil {
		return nil, nil, err
	}
	if b := s.deps.Blocks.OfEntry(e); b != nil {
		return nil, nil, b.Refusal(string(author))
	}
	return p.Encode(), e, nil
}

func (s *Server) newerHeads(ctx context.Context, logs []logVersion) (res headsResponse) {
	space := maxProofBytes
	for _, theirs := range logs {
		if head := s.newerHead(ctx, theirs); head != nil && len(head) <= space {
			space -= len(head)
			res.Heads = append(res.Heads, head)
		}
	}
	return res
}

// newerHead returns the last entry of a log or of its excerpt, or nil if neither is newer than theirs.
func (s *Server) newerHead(ctx context.Context, theirs logVersion) []byte {
	ours, _ := storedVersion(s.deps.Ledger, theirs.Author)
	if x := s.deps.Excerpts.get(theirs.Author); ours.before(x.version) && theirs.before(x.version) {
		return s.deps.Excerpts.read(headKey + string(theirs.Author))
	}
	// A log with only its first entry has no releases, and may be hidden from peers.
	if ours.Size < 2 || !theirs.before(ours) || ctx.Err() != nil {
		return nil
	}
	p, err := s.deps.Ledger.Prove(ctx, theirs.Author, ours.Size-1)
	if err != nil {
		s.log.Debug("cannot prove a head", "author", theirs.Author, "err", err)
		return nil
	}
	return p.Encode()
}
