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
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/author/remotesearch"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Journal provides the history of containers that ran on the user's own machines.
type Journal interface {
	// OwnDays returns the days on which an image ran, by its manifest or index digest.
	OwnDays(image digest.Digest) runs.Days
	// Ran returns the run days of every image that ran in [from, to).
	Ran(from, to time.Time) map[digest.Digest]runs.Days
	// Names returns the references under which containers were last created from image.
	Names(image digest.Digest) []string
}

// RaterDeps are the dependencies of [Rater].
type RaterDeps struct {
	Me        *identity.Author
	Store     *store.Store
	Ledger    *ledger.Ledger
	Index     *index.Index
	Clock     clock.Source
	Net       peers.Network
	Journal   Journal // history of the user's container runs; nil if none is recorded
	Validator *authorlog.Validator
	Catalog   *authorlog.Catalog
	Syncer    *authorlog.Syncer
	Signer    *signing.Signer
	Puller    *mirror.Puller
	Recent    *remotesearch.Recent // results of remote searches; may be nil
	// People returns the people that the user trusts.
	People func() *people.Trust
}

// A Rater computes reputation scores for images, from 0 to 100. It uses the user's own container runs and the reports
// of people whom the user trusts.
type Rater struct {
	deps      RaterDeps
	log       *slog.Logger
	events    standingEvents
	announced map[string]bool // which DHT records for the user's ratings are published; used only by runDiscovery
	lookups   *opinionLookups
	followed  watchedAuthors
	ratings   *authorlog.EntryCache[*rating]
	reportMu  iolock.Lock // serializes publishReports
	scoreMu   iolock.Lock // held while the scores are recomputed
	byAuthor  map[ledger.AuthorID]*statements
	scores    atomic.Pointer[scoreTable]
}

// standingEvents are the channels that wake the Rater's goroutines.
type standingEvents struct {
	changed      chan struct{} // signalled when a new log entry may change image scores
	ownStatement chan struct{} // signalled when this node's log has a new entry
	newAuthor    chan struct{} // signalled when an author's ratings start to count but their log is missing
}

// NewRater returns a Rater. It breaks ties between search results in a random order that is specific to this node.
func NewRater(deps RaterDeps, log *slog.Logger) *Rater {
	x := &Rater{
		deps:      deps,
		log:       log,
		events:    standingEvents{make(chan struct{}, 1), make(chan struct{}, 1), make(chan struct{}, 1)},
		lookups:   newOpinionLookups(),
		announced: map[string]bool{},
		followed:  watchedAuthors{dirty: map[ledger.AuthorID]bool{}, remote: map[ledger.AuthorID][]*ledger.Entry{}, awaited: map[string]bool{}},
		ratings:   authorlog.NewEntryCache(deps.Ledger, ratingOf),
		byAuthor:  map[ledger.AuthorID]*statements{},
	}
	x.scores.Store(&scoreTable{})
	secret, err := x.tieBreakSecret()
	if err != nil { // for example, on a full disk
		log.Warn("cannot read standings; equal search results are sorted by name", "err", err)
		return x
	}
	deps.Index.Shuffle(secret)
	return x
}

// tieBreakSecret returns the random seed that orders equally ranked search results. It creates the seed on first use.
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
	// trustPollInterval is how often Run checks whether the trusted people have changed.
	trustPollInterval = 5 * time.Second
	// rescoreInterval is how often all image scores are recomputed even without new log entries, because the
	// statements on which they are based expire.
	rescoreInterval = time.Hour
	// rescoreDebounce is the delay before image scores are recomputed, so that a burst of log entries causes only one
	// run.
	rescoreDebounce = 200 * time.Millisecond
)

// RunOnline looks up other people's ratings and publishes this node's run reports, until ctx is done. An offline node
// does not call it.
func (rt *Rater) RunOnline(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { rt.runDiscovery(ctx) })
	wg.Go(func() { rt.lookups.run(ctx, rt.queryOpinion) })
	wg.Go(func() { rt.runReports(ctx) })
	wg.Wait()
}

// Run keeps the images' reputation scores in the search index up to date until ctx is done.
func (rt *Rater) Run(ctx context.Context) {
	ticker := time.NewTicker(trustPollInterval)
	defer ticker.Stop()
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
			case <-ticker.C:
				again = time.Since(weighed) >= rescoreInterval || !rt.scores.Load().matches(rt.deps.People())
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(rescoreDebounce):
		}
	}
}

// watchedAuthors tracks the authors whose new log entries can change an image's reputation score.
type watchedAuthors struct {
	mu    sync.Mutex
	dirty map[ledger.AuthorID]bool // by author: whether their ratings must be reloaded from their log
	stale bool                     // the scores must be recomputed
	// remote holds entries from the DHT, for authors whose logs are not stored.
	remote map[ledger.AuthorID][]*ledger.Entry
	// awaited holds the images of other registries that ran here but that no author shares yet, as HOST/REPO@DIGEST.
	// Scores are recomputed when someone shares one.
	awaited map[string]bool
}

// OnEntries schedules a recomputation of the images' reputation scores if the new log entries can change any.
func (rt *Rater) OnEntries(entries []*ledger.Entry) {
	rt.followed.mu.Lock()
	defer rt.followed.mu.Unlock()
	for _, e := range entries {
		if e.Share != nil && rt.followed.isAwaited(e.Share) {
			rt.followed.stale = true
			signal(rt.events.changed)
		}
		if _, ok := rt.followed.dirty[e.Author]; !ok || !mayChangeRatings(e) {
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

// begin reports whether author's ratings must be read from the log again: on the first call for author, and after new
// entries. It then marks them as up to date, and watches for further entries.
func (h *watchedAuthors) begin(author ledger.AuthorID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	stale, known := h.dirty[author]
	h.dirty[author] = false
	return stale || !known
}

// watch makes future log entries by author trigger a recomputation of the images' reputation scores.
func (h *watchedAuthors) watch(author ledger.AuthorID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, known := h.dirty[author]; !known {
		h.dirty[author] = true
	}
}

// isFresh reports whether no log entry that affects the images' reputation scores has arrived since they were
// computed.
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

// Of returns the last computed reputation score of author's repository repo, and that of all the author's images.
// Either is nil if nobody whom the user trusts, directly or indirectly, has rated it.
func (rt *Rater) Of(author ledger.AuthorID, repo string) (image, all *runs.Standing) {
	t := rt.scores.Load()
	return t.repos[index.Repo{Author: author, Name: repo}], t.authors[author]
}

// RescoreIfStale recomputes the images' reputation scores if log entries that affect them have arrived, or the trusted
// people have changed, since the last computation. It waits for a computation that is under way, because that has
// already cleared the stale mark but has not stored its scores yet.
func (rt *Rater) RescoreIfStale() error {
	rt.scoreMu.Lock()
	defer rt.scoreMu.Unlock()
	if rt.followed.isFresh() && rt.scores.Load().matches(rt.deps.People()) {
		return nil
	}
	return rt.rescore()
}

// Circle returns the sorted IDs of the authors whose ratings count: the user, the people whom the user trusts, and
// anyone whose judgement those people vouch for.
func (rt *Rater) Circle() []ledger.AuthorID {
	_ = rt.RescoreIfStale() // on error, use the previous circle; Run logs it
	return rt.scores.Load().circle
}

// LastCircle is like Circle, but never recomputes it. It returns nil until Run has done so once.
func (rt *Rater) LastCircle() []ledger.AuthorID { return rt.scores.Load().circle }
