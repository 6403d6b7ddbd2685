package trustpolicy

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
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/people"
	"github.com/dockchains/dockchain/node/store"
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

// RaterDeps are the dependencies of [Rater].
type RaterDeps struct {
	Me        *identity.Author
	Store     *store.Store
	Ledger    *ledger.Ledger
	Index     *index.Index
	Clock     clock.Source
	Net       peers.Network // nil offline
	Journal   Journal       // nil if no runs are recorded
	Validator *authorlog.Validator
	Catalog   *authorlog.Catalog
	Syncer    *authorlog.Syncer
	Signer    *authorlog.Signer
	Puller    *mirror.Puller
	// People returns the people that the user trusts.
	People func() *people.Trust
}

// A Rater computes the standing of images, from 0 to 100, from the user's own runs and trusted people's reports.
type Rater struct {
	deps      RaterDeps
	log       *slog.Logger
	events    standingEvents
	announced map[string]bool // what the DHT has; of meet alone
	followed  watchedAuthors
	reportMu  sync.Mutex // one round of reports at a time
	scoreMu   sync.Mutex // one weighing at a time
	byAuthor  map[ledger.AuthorID]*statements
	scores    atomic.Pointer[scoreTable]
}

// standingEvents wake those who wait for them.
type standingEvents struct {
	changed      chan struct{} // somebody who counts said something
	ownStatement chan struct{} // this author did
	newAuthor    chan struct{} // somebody counts of whom nothing was read
	requested    chan metainfo.Infohash
}

// NewRater returns a Rater. It breaks ties between search results in a random order that is specific to this node.
func NewRater(deps RaterDeps, log *slog.Logger) *Rater {
	x := &Rater{
		deps:      deps,
		log:       log,
		events:    standingEvents{make(chan struct{}, 1), make(chan struct{}, 1), make(chan struct{}, 1), make(chan metainfo.Infohash, 16)},
		announced: map[string]bool{},
		followed:  watchedAuthors{dirty: map[ledger.AuthorID]bool{}, remote: map[ledger.AuthorID][]*ledger.Entry{}, awaited: map[string]bool{}},
		byAuthor:  map[ledger.AuthorID]*statements{},
	}
	x.scores.Store(&scoreTable{})
	secret, err := x.tieBreakSecret()
	if err != nil { // as on a full disk
		log.Warn("cannot read standings; equal search results are sorted by name", "err", err)
		return x
	}
	deps.Index.Shuffle(secret)
	return x
}

// tieBreakSecret is the secret by which equal answers are ordered, made at the first start.
func (rt *Rater) tieBreakSecret() (secret []byte, err error) {
	err = rt.deps.Store.Standing().View(func(txn kv.Txn) error {
		secret, err = txn.Get("order")
		return err
	})
	if !errors.Is(err, kv.ErrNotFound) {
		return secret, err
	}
	err = rt.deps.Store.Standing().Update(func(txn kv.Txn) error {
		secret = make([]byte, 32)
		_, _ = rand.Read(secret) // it never fails
		return txn.Set("order", secret)
	})
	return secret, err
}

const (
	// trustPollInterval is how often it is looked whether the user trusts others than before.
	trustPollInterval = 5 * time.Second
	// rescoreInterval is how often all is weighed anew: reports grow old, and judgements end.
	rescoreInterval = time.Hour
	// rescoreDebounce is how long others may go on to speak before all is weighed.
	rescoreDebounce = 200 * time.Millisecond
)

// Run keeps the index up to how images stand, until ctx ends.
func (rt *Rater) Run(ctx context.Context) {
	look := time.NewTicker(trustPollInterval)
	defer look.Stop()
	if rt.deps.Net != nil {
		var wg sync.WaitGroup
		defer wg.Wait()
		wg.Go(func() { rt.runDiscovery(ctx) })
		wg.Go(func() { rt.runReports(ctx) })
	}
	for unread := 0; ctx.Err() == nil; {
		if err := rt.Rescore(); err != nil && ctx.Err() == nil {
			rt.log.Warn("search results still follow the old standing of images", "err", err)
		}
		n := len(rt.unsyncedAuthors())
		if n > unread {
			signal(rt.events.newAuthor)
		}
		unread = n
		for weighed, again := time.Now(), false; !again; {
			select {
			case <-ctx.Done():
				return
			case <-rt.events.changed:
				again = true
			case <-look.C:
				again = time.Since(weighed) >= rescoreInterval || !rt.scores.Load().matches(rt.deps.People())
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(rescoreDebounce):
		}
	}
}

// watchedAuthors are the authors whose word changes how something stands.
type watchedAuthors struct {
	mu    sync.Mutex
	dirty map[ledger.AuthorID]bool // true: what they say is to be read again
	stale bool                     // one of them is
	// remote are entries of authors whose logs are not here.
	remote map[ledger.AuthorID][]*ledger.Entry
	// awaited are images that ran here and that nobody shares yet, as HOST/REPO@DIGEST.
	awaited map[string]bool
}

// OnEntries is told of new entries.
func (rt *Rater) OnEntries(entries []*ledger.Entry) {
	rt.followed.mu.Lock()
	defer rt.followed.mu.Unlock()
	for _, e := range entries {
		if e.Share != nil && rt.followed.isAwaited(e.Share) {
			rt.followed.stale = true
			signal(rt.events.changed)
		}
		if _, ok := rt.followed.dirty[e.Author]; !ok || e.Release != nil || e.Share != nil {
			continue
		}
		rt.followed.dirty[e.Author], rt.followed.stale = true, true
		signal(rt.events.changed)
		if e.Author == rt.deps.Me.ID {
			signal(rt.events.ownStatement)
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
func (h *watchedAuthors) begin(author ledger.AuthorID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	stale, known := h.dirty[author]
	h.dirty[author] = false
	return stale || !known
}

// watch has it noticed when an author says something.
func (h *watchedAuthors) watch(author ledger.AuthorID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, known := h.dirty[author]; !known {
		h.dirty[author] = true
	}
}

// isFresh tells whether nothing was said since all was weighed.
func (h *watchedAuthors) isFresh() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return !h.stale
}

func (h *watchedAuthors) setStale(stale bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stale = stale
}

// Of is how a repository stands, as it was weighed last, and how all of its author's do; nil where
// nobody who counts says anything.
func (rt *Rater) Of(author ledger.AuthorID, repo string) (image, all *runs.Standing) {
	t := rt.scores.Load()
	return t.repos[index.Repo{Author: author, Name: repo}], t.authors[author]
}

// RescoreIfStale weighs anew where people said something since, or others are trusted.
func (rt *Rater) RescoreIfStale() error {
	if rt.followed.isFresh() && rt.scores.Load().matches(rt.deps.People()) {
		return nil
	}
	return rt.Rescore()
}

// Circle are the authors whose word counts, in order: the user, the people whom he trusts, and those whose judgement they recommend.
func (rt *Rater) Circle() []ledger.AuthorID {
	_ = rt.RescoreIfStale() // else the last ones count, and Run says why
	return rt.scores.Load().circle
}

// SetJournal replaces the journal. It exists for the released Exchange.CountRuns, and must be called before Run.
func (rt *Rater) SetJournal(j Journal) { rt.deps.Journal = j }
