package remotesearch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/notices"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// A search takes at most the sum of these, which leaves the caller time to rank within two seconds. The cross-check has
// its own timeout, so that a late answer cannot evade it.
const (
	answerTimeout     = 1400 * time.Millisecond
	crossCheckTimeout = 400 * time.Millisecond
)

// ClientDeps are the dependencies of a [Client].
type ClientDeps struct {
	Net       network
	Peers     scorer
	Ledger    *ledger.Ledger
	Validator validator
	Quotas    quotas
	Members   memberList // nil unless the network is private
}

type network interface {
	FindProviders(ctx context.Context, key []byte, max int) <-chan peer.AddrInfo
	Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error)
}

type scorer interface {
	PeerScore(peer.ID) float64
	Penalize(peer.ID, reputation.Event)
}

type validator interface {
	VerdictOnCurrent(context.Context, ledger.Claim) ledger.Verdict
	ExpectHead(author ledger.AuthorID, v notices.Version, grace time.Duration)
	IsFrozen(ledger.AuthorID) bool
}

type quotas interface {
	LacksEntries() bool
	MaxEntries(context.Context, *ledger.Proved) uint64
	IsInUse(ledger.AuthorID) bool
}

type memberList interface {
	IsMember(ledger.AuthorID) bool
}

// A Client asks index nodes, and verifies their answers. It writes nothing to disk.
type Client struct {
	deps       ClientDeps
	log        *slog.Logger
	known      *lru.LRU[peer.ID, struct{}] // index nodes that answered a probe
	newest     newestVersions
	unanswered chan struct{} // wakes Run
}

// NewClient returns a Client.
func NewClient(deps ClientDeps, log *slog.Logger) *Client {
	return &Client{
		deps:       deps,
		log:        log,
		known:      lru.New[peer.ID, struct{}](maxKnown),
		newest:     newestVersions{byAuthor: lru.New[ledger.AuthorID, version](maxVersions)},
		unanswered: make(chan struct{}, 1),
	}
}

// Outcome is what a search of index nodes found.
type Outcome struct {
	Results  []Result
	Asked    int       // number of index nodes that were sent the query
	Answered []peer.ID // those that gave a valid answer in time, sorted
	More     bool      // one of them claims to have further matches
}

// An answer is the verified response of one index node.
type answer struct {
	results []Result
	more    bool
}

// Search sends q to up to three index nodes, and returns their valid results that are newer than the stored logs.
// The caller must check that they match q, with [index.Index.Rank]. q.Author must be an id. The node must be online.
func (c *Client) Search(ctx context.Context, q index.Query) Outcome {
	answers, asked := c.collect(ctx, q)
	if len(answers) == 0 {
		select {
		case c.unanswered <- struct{}{}:
		default:
		}
	}
	c.crossCheck(ctx, answers)
	out := Outcome{Asked: asked}
	for p, a := range answers {
		out.Answered, out.More = append(out.Answered, p), out.More || a.more
	}
	slices.Sort(out.Answered)
	for _, p := range out.Answered {
		for _, r := range answers[p].results {
			newest := c.newest.of(r.Entry.Author)
			r.IsBehind = r.version.before(newest)
			// Index nodes can prove the old releases of an oversized log only as of the part that they have.
			isOversized := newest.Size > r.maxEntries || areAllExcerpted(answers, r.Entry.Author, newest)
			if !r.IsBehind || (isOversized && newest.KeyChanges == r.version.KeyChanges) {
				out.Results = append(out.Results, r)
			}
		}
	}
	return out
}

// areAllExcerpted reports whether every answer has results from both the newest version of author's log and an older
// one. Then the log is beyond the index nodes' quotas, which may be smaller than this node's.
func areAllExcerpted(answers map[peer.ID]answer, author ledger.AuthorID, newest version) bool {
	isNew := func(r Result) bool { return r.Entry.Author == author && r.version == newest }
	isOld := func(r Result) bool { return r.Entry.Author == author && r.version.before(newest) }
	for _, a := range answers {
		if !slices.ContainsFunc(a.results, isNew) || !slices.ContainsFunc(a.results, isOld) {
			return false
		}
	}
	return true
}

func (c *Client) collect(ctx context.Context, q index.Query) (answers map[peer.ID]answer, asked int) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	var mu sync.Mutex
	answers = map[peer.ID]answer{}
	c.eachIndexNode(ctx, func(p peer.ID) {
		a, err := c.ask(ctx, p, q)
		c.penalize(p, err)
		mu.Lock()
		defer mu.Unlock()
		if asked++; err == nil {
			answers[p] = a
		}
	})
	return answers, asked
}

func (c *Client) ask(ctx context.Context, p peer.ID, q index.Query) (answer, error) {
	req := newSearchRequest(q)
	b, err := c.deps.Net.Request(ctx, p, opSearch, peers.Encode(req))
	if err != nil {
		return answer{}, err
	}
	res, err := decodeSearchResponse(b, req.Limit)
	if err != nil {
		return answer{}, err
	}
	a := answer{more: res.More}
	for _, w := range res.Results {
		if ctx.Err() != nil {
			if len(a.results) == 0 {
				return answer{}, ctx.Err()
			}
			a.more = true
			break
		}
		r, ok, err := c.verify(context.WithoutCancel(ctx), w, p)
		if err != nil {
			return answer{}, fmt.Errorf("%w: %w", ledger.ErrBadProof, err)
		}
		if ok && (r.Entry.Share == nil || shareMatches(q, r.Entry.Share)) {
			a.results = append(a.results, r)
		}
	}
	err = c.addTexts(ctx, p, a.results)
	if api.IsForgery(err) || errors.Is(err, api.ErrMalformed) {
		return answer{}, err
	}
	return a, nil // the results are proven, even if their texts did not arrive
}

// crossCheck asks each index node for newer heads of the logs that only the others' results came from. An honest node
// omits a revoked release, so its answer alone does not expose a replay.
func (c *Client) crossCheck(ctx context.Context, answers map[peer.ID]answer) {
	ctx, cancel := context.WithTimeout(ctx, crossCheckTimeout)
	defer cancel()
	var wg sync.WaitGroup
	defer wg.Wait()
	for p, own := range answers {
		authors := map[ledger.AuthorID]bool{}
		for _, a := range answers {
			for _, r := range a.results {
				authors[r.Entry.Author] = true
			}
		}
		for _, r := range own.results {
			delete(authors, r.Entry.Author)
		}
		if len(authors) > 0 {
			wg.Go(func() { c.penalize(p, c.askNewerHeads(ctx, p, authors)) })
		}
	}
}

func (c *Client) askNewerHeads(ctx context.Context, p peer.ID, authors map[ledger.AuthorID]bool) error {
	var req headsRequest
	for author := range authors {
		req.Logs = append(req.Logs, logVersion{author, c.newest.of(author)})
	}
	b, err := c.deps.Net.Request(ctx, p, opNewerHeads, peers.Encode(req))
	if err != nil {
		return err
	}
	var res headsResponse
	if err := peers.DecodeStrict(b, &res); err != nil {
		return err
	}
	for _, raw := range res.Heads {
		_, head, err := decodeHead(raw)
		if err != nil {
			return err
		}
		if !authors[head.Author] {
			return ledger.ErrWrongAuthor
		}
		c.observe(head.Author, head.version)
		if ctx.Err() != nil {
			break
		}
	}
	return nil
}

// penalize lowers p's reputation according to err, the outcome of a request.
func (c *Client) penalize(p peer.ID, err error) {
	switch {
	case err == nil, errors.Is(err, context.Canceled), errors.Is(err, sentinel.ErrPeerBusy):
		return
	case api.IsForgery(err):
		c.deps.Peers.Penalize(p, reputation.BadSignature)
	case errors.Is(err, api.ErrMalformed), errors.Is(err, sentinel.ErrMessageTooLarge):
		c.deps.Peers.Penalize(p, reputation.BrokenPromise)
	default:
		c.deps.Peers.Penalize(p, reputation.Timeout)
	}
	c.log.Debug("index node gave no valid answer", "peer", p, "err", err)
}
