package reputation

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// Kind distinguishes the two things that have a reputation: peers and authors.
type Kind string

// The two things that can have a reputation score.
const (
	Peer   Kind = "peer"
	Author Kind = "author"
)

// Subject is a peer (its peer id) or an author (its author id).
type Subject struct {
	Kind Kind   `json:"kind"`
	ID   string `json:"id"`
}

// Config sets up a [Book]. The zero value is usable.
type Config struct {
	// HalfLife is the time in which a recorded event loses half of its weight in a score. Default 24 hours.
	HalfLife time.Duration
	// MaxSubjects limits how many peers have a stored score, and separately how many authors. Default 4096.
	MaxSubjects int
	// Now is the clock. Default time.Now.
	Now func() time.Time
}

// Book is a node's table of reputation scores. It is safe for concurrent use.
type Book struct {
	cfg Config

	mu       sync.Mutex
	byKind   map[Kind]map[string]*history // histories by kind and ID; at most cfg.MaxSubjects per kind
	dirty    map[Subject]struct{}         // peers and authors whose records must be saved or deleted
	lastTime int64                        // latest clock reading in Unix seconds, used if the clock is set back
}

// New returns an empty table of reputation scores.
func New(cfg Config) *Book {
	if cfg.HalfLife <= 0 {
		cfg.HalfLife = 24 * time.Hour
	}
	if cfg.MaxSubjects <= 0 {
		cfg.MaxSubjects = 4096
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Book{
		cfg:    cfg,
		byKind: map[Kind]map[string]*history{Peer: {}, Author: {}},
		dirty:  map[Subject]struct{}{},
	}
}

// Observe records n occurrences of event e for the peer or author s. For Verified, n is a number of bytes. It does
// nothing if s.Kind or e is unknown, s.ID is empty or too long, or n < 1.
func (b *Book) Observe(s Subject, e Event, n int64) {
	if !s.valid() || e < 0 || e >= numEvents || n < 1 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now()
	b.getOrCreate(s, now).record(e, n, now)
	b.touch(s)
}

// ObserveLatency notes how long the subject took to answer. Values outside
// (0, 10 minutes] are clamped.
func (b *Book) ObserveLatency(s Subject, d time.Duration) {
	if !s.valid() {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now()
	b.getOrCreate(s, now).recordLatency(min(max(d, time.Microsecond), 10*time.Minute))
	b.touch(s)
}

// Score returns the present score in [-1, 1]; 0 for a subject never seen.
func (b *Book) Score(s Subject) float64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	h := b.byKind[s.Kind][s.ID]
	if h == nil {
		return 0
	}
	h.decay(b.now(), b.cfg.HalfLife)
	return h.score()
}

// Standing is the reputation score of a peer or author, with readable reasons for it.
type Standing struct {
	Subject
	Score   float64       `json:"score"`
	Latency time.Duration `json:"latency,omitempty"` // average response time; 0 if never measured
	Reasons []string      `json:"reasons"`           // explanations of the score, worst first; empty if nothing is known
	LastDay int64         `json:"last_day"`          // bytes that passed verification in the last day
}

// Standing returns the current score of the peer or author s, with readable reasons. An unknown s has a score of 0 and
// no reasons.
func (b *Book) Standing(s Subject) Standing {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.standing(s, b.now())
}

// Standings returns the scores of all known peers or authors, as k selects. They are sorted by descending score, then
// by ID.
func (b *Book) Standings(k Kind) []Standing {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now()
	all := make([]Standing, 0, len(b.byKind[k]))
	for id := range b.byKind[k] {
		all = append(all, b.standing(Subject{k, id}, now))
	}
	slices.SortFunc(all, func(x, y Standing) int {
		return cmp.Or(cmp.Compare(y.Score, x.Score), cmp.Compare(x.ID, y.ID))
	})
	return all
}

func (b *Book) standing(s Subject, now int64) Standing {
	st := Standing{Subject: s, Reasons: []string{}}
	if h := b.byKind[s.Kind][s.ID]; h != nil {
		h.decay(now, b.cfg.HalfLife)
		st.Score, st.Latency, st.Reasons = h.score(), h.latency(), h.reasons(s.Kind, now)
		st.LastDay = h.lastDay(Verified)
	}
	return st
}

// latencyWeight is the weight of latency in Rank. It is small, so that latency only orders peers with similar scores.
const latencyWeight = 0.05

// Rank returns a copy of ids sorted by score and latency, best first. Unknown subjects come between good and bad ones.
// The sort is stable and keeps duplicates.
func (b *Book) Rank(k Kind, ids []string) []string {
	type ranked struct {
		id    string
		value float64
	}
	b.mu.Lock()
	now := b.now()
	rs := make([]ranked, len(ids))
	for i, id := range ids {
		rs[i].id = id
		if h := b.byKind[k][id]; h != nil {
			h.decay(now, b.cfg.HalfLife)
			rs[i].value = h.score() + latencyWeight*h.latencyScore()
		}
	}
	b.mu.Unlock()
	slices.SortStableFunc(rs, func(x, y ranked) int { return cmp.Compare(y.value, x.value) })
	out := make([]string, len(ids))
	for i, r := range rs {
		out[i] = r.id
	}
	return out
}

// Len returns the number of known peers or authors, as k selects.
func (b *Book) Len(k Kind) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.byKind[k])
}

// now returns the time in Unix seconds, never less than an earlier result.
func (b *Book) now() int64 {
	b.lastTime = max(b.lastTime, b.cfg.Now().Unix(), 1)
	return b.lastTime
}

// getOrCreate returns the event history of the peer or author s, and creates it if needed. It applies exponential
// decay up to now, in Unix seconds.
func (b *Book) getOrCreate(s Subject, now int64) *history {
	h := b.byKind[s.Kind][s.ID]
	if h == nil {
		h = &history{at: now}
		b.byKind[s.Kind][s.ID] = h
	}
	h.decay(now, b.cfg.HalfLife)
	return h
}

// touch marks the record of the peer or author s as needing to be saved. If the Book then tracks more than MaxSubjects
// of that kind, it evicts some.
func (b *Book) touch(s Subject) {
	b.dirty[s] = struct{}{}
	if len(b.byKind[s.Kind]) > b.cfg.MaxSubjects {
		b.evict(s.Kind)
	}
}

// maxID bounds a subject's id in bytes; peer and author ids have about 60.
const maxID = 128

func (s Subject) valid() bool {
	return (s.Kind == Peer || s.Kind == Author) && s.ID != "" && len(s.ID) <= maxID
}
