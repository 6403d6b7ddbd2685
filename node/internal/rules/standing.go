package rules

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"

	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/people"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Journal knows what ran on this user's own machines.
type Journal interface {
	// OwnDays are the days on which an image ran, by the digest of its manifest or index.
	OwnDays(image digest.Digest) runs.Days
	// Ran are the days of all images that ran from a time on, and before another.
	Ran(from, to time.Time) map[digest.Digest]runs.Days
	// Names are the references by which containers were made last of an image.
	Names(image digest.Digest) []string
}

// StandingJudge knows how images stand.
type StandingJudge struct {
	*Room
	// People are those whom this user trusts.
	People func() *people.Trust
	// Journal is set before Run; nil: nothing is known of what ran here.
	Journal Journal

	log      *slog.Logger
	news     news
	told     map[string]bool // what the DHT has; of meet alone
	followed followedAuthors
	signs    sync.Mutex // one round of reports at a time
	weigh    sync.Mutex // one weighing at a time
	read     map[ledger.AuthorID]*statements
	now      atomic.Pointer[table]
}

// news wake those who wait for them.
type news struct {
	changed chan struct{} // somebody who counts said something
	spoke   chan struct{} // this author did
	met     chan struct{} // somebody counts of whom nothing was read
	sought  chan metainfo.Infohash
}

// NewStandingJudge has equal answers of searches come in an order of this node's own.
func NewStandingJudge(r *Room, log *slog.Logger) *StandingJudge {
	x := &StandingJudge{
		Room: r, People: r.Approval.People, log: log,
		news: news{make(chan struct{}, 1), make(chan struct{}, 1), make(chan struct{}, 1), make(chan metainfo.Infohash, 16)}, told: map[string]bool{},
		followed: followedAuthors{of: map[ledger.AuthorID]bool{}, learned: map[ledger.AuthorID][]*ledger.Entry{}, awaited: map[string]bool{}}, read: map[ledger.AuthorID]*statements{},
	}
	x.now.Store(&table{})
	secret, err := x.order()
	if err != nil { // as on a full disk
		log.Warn("cannot read standings; equal search results are sorted by name", "err", err)
		return x
	}
	r.Index.Shuffle(secret)
	return x
}

// order is the secret by which equal answers are ordered, made at the first start.
func (judge *StandingJudge) order() (secret []byte, err error) {
	err = judge.Store.Standing().View(func(txn kv.Txn) error {
		secret, err = txn.Get("order")
		return err
	})
	if !errors.Is(err, kv.ErrNotFound) {
		return secret, err
	}
	err = judge.Store.Standing().Update(func(txn kv.Txn) error {
		secret = make([]byte, 32)
		_, _ = rand.Read(secret) // it never fails
		return txn.Set("order", secret)
	})
	return secret, err
}

const (
	// lookEvery is how often it is looked whether the user trusts others than before.
	lookEvery = 5 * time.Second
	// weighEvery is how often all is weighed anew: reports grow old, and judgements end.
	weighEvery = time.Hour
	// settleFor is how long others may go on to speak before all is weighed.
	settleFor = 200 * time.Millisecond
)

// Run keeps the index up to how images stand, until ctx ends.
func (judge *StandingJudge) Run(ctx context.Context) {
	look := time.NewTicker(lookEvery)
	defer look.Stop()
	if judge.Net != nil {
		var wg sync.WaitGroup
		defer wg.Wait()
		wg.Go(func() { judge.meet(ctx) })
		wg.Go(func() { judge.shareOn(ctx) })
	}
	for unread := 0; ctx.Err() == nil; {
		if err := judge.Rescore(); err != nil && ctx.Err() == nil {
			judge.log.Warn("search results still follow the old standing of images", "err", err)
		}
		n := len(judge.unread())
		if n > unread {
			signal(judge.news.met)
		}
		unread = n
		for weighed, again := time.Now(), false; !again; {
			select {
			case <-ctx.Done():
				return
			case <-judge.news.changed:
				again = true
			case <-look.C:
				again = time.Since(weighed) >= weighEvery || !judge.now.Load().isBy(judge.People())
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(settleFor):
		}
	}
}

// followedAuthors are the authors whose word changes how something stands.
type followedAuthors struct {
	mu    sync.Mutex
	of    map[ledger.AuthorID]bool // true: what they say is to be read again
	stale bool                     // one of them is
	// learned are entries of authors whose logs are not here.
	learned map[ledger.AuthorID][]*ledger.Entry
	// awaited are images that ran here and that nobody shares yet, as HOST/REPO@DIGEST.
	awaited map[string]bool
}

// NoteStatements is told of new entries.
func (judge *StandingJudge) NoteStatements(entries []*ledger.Entry) {
	judge.followed.mu.Lock()
	defer judge.followed.mu.Unlock()
	for _, e := range entries {
		if e.Share != nil && judge.followed.isAwaited(e.Share) {
			judge.followed.stale = true
			signal(judge.news.changed)
		}
		if _, ok := judge.followed.of[e.Author]; !ok || e.Release != nil || e.Share != nil {
			continue
		}
		judge.followed.of[e.Author], judge.followed.stale = true, true
		signal(judge.news.changed)
		if e.Author == judge.Me.ID {
			signal(judge.news.spoke)
		}
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// begin heeds an author from now on, and tells whether what it says has to be read again.
func (h *followedAuthors) begin(author ledger.AuthorID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	stale, known := h.of[author]
	h.of[author] = false
	return stale || !known
}

// watch has it noticed when an author says something.
func (h *followedAuthors) watch(author ledger.AuthorID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, known := h.of[author]; !known {
		h.of[author] = true
	}
}

// settled tells whether nothing was said since all was weighed.
func (h *followedAuthors) settled() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return !h.stale
}

func (h *followedAuthors) setStale(stale bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stale = stale
}

// Of is how a repository stands, as it was weighed last, and how all of its author's do; nil where
// nobody who counts says anything.
func (judge *StandingJudge) Of(author ledger.AuthorID, repo string) (image, all *runs.Standing) {
	t := judge.now.Load()
	return t.repos[index.Repo{Author: author, Name: repo}], t.authors[author]
}

// Settle weighs anew where people said something since, or others are trusted.
func (judge *StandingJudge) Settle() error {
	if judge.followed.settled() && judge.now.Load().isBy(judge.People()) {
		return nil
	}
	return judge.Rescore()
}

// Circle are the authors whose word counts, in order: the user, the people whom he trusts, and those whose judgement they recommend.
func (judge *StandingJudge) Circle() []ledger.AuthorID {
	_ = judge.Settle() // else the last ones count, and Run says why
	return judge.now.Load().circle
}
