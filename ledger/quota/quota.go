package quota

import (
	"fmt"
	"maps"
	"sync"
	"time"
)

// Cost is what is to be charged. Negative numbers count as none.
type Cost struct {
	Entries, Bytes int64
}

// Author is what a decision on an author rests on, all of it verified by the
// caller.
type Author struct {
	ID       string
	WorkBits int  // that its inception says and CheckWork confirmed
	Vouches  int  // distinct trusted authors whose vouches for it are in force
	Held     Room // what is stored of it here; zero: its log is new here
	Exempt   bool // this node's own, or followed by choice: no limits
	InUse    bool // this node uses its images, and must hear of revocations: its room is [Config.Max]
}

// Rule is the limit that decided. Its values are fit for labels of metrics.
type Rule string

// The rules.
const (
	PeerEntries   Rule = "peer_entries"
	PeerBytes     Rule = "peer_bytes"
	AuthorEntries Rule = "author_entries"
	AuthorBytes   Rule = "author_bytes"
	NewAuthors    Rule = "new_authors"
	PeerAuthors   Rule = "peer_authors"
	PeerEvidence  Rule = "peer_evidence"
	TooLittleWork Rule = "work"
	RoomEntries   Rule = "room_entries"
	RoomBytes     Rule = "room_bytes"
	TotalAuthors  Rule = "total_authors"
	TotalBytes    Rule = "total_bytes"
)

func rules() []Rule {
	return []Rule{
		PeerEntries, PeerBytes, AuthorEntries, AuthorBytes, NewAuthors, PeerAuthors, PeerEvidence,
		TooLittleWork, RoomEntries, RoomBytes, TotalAuthors, TotalBytes,
	}
}

// Decision is the answer to one question.
type Decision struct {
	OK     bool
	Rule   Rule          // that refused; "" if OK
	Reason string        // for a person; "" if OK
	Wait   time.Duration // after which the same may pass; 0 if OK, or if waiting does not help
}

// Stats are for metrics. Counters count since New.
type Stats struct {
	Peers, Authors int             // remembered now
	Displaced      uint64          // subjects forgotten while their buckets were not full
	Heard          Cost            // let through by Hear
	Published      Cost            // let through by Publish
	Kept           Cost            // let through by Keep
	Begun          int64           // logs let through by Begin
	Refused        map[Rule]uint64 // questions, by the limit that refused; all rules are there
}

// Quota decides. Its methods may be called concurrently. It does not remember
// what is stored: two decisions on one author at the same time both see the same
// [Author.Held], so whoever stores asks while it holds the author's log.
type Quota struct {
	cfg Config

	mu               sync.Mutex
	last             time.Time // that cfg.Now gave
	now              int64     // all steps ahead since New, in nanoseconds
	peers            *bucketTable
	authors          *bucketTable
	newAuthors       limit
	newAuthorsFullAt int64 // when the bucket of new authors is full
	stats            Stats
}

// New returns a quota with all buckets full.
func New(cfg Config) (*Quota, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("reading quotas: %w", err)
	}
	cfg = cfg.WithDefaults()
	q := &Quota{
		cfg: cfg, last: cfg.Now(),
		peers:      newBucketTable(cfg.MaxSubjects, cfg.PeerEntries, cfg.PeerBytes, cfg.PeerAuthors, cfg.PeerEvidence),
		authors:    newBucketTable(cfg.MaxSubjects, cfg.AuthorEntries, cfg.AuthorBytes),
		newAuthors: cfg.NewAuthors.limit(),
	}
	q.stats.Refused = map[Rule]uint64{}
	for _, r := range rules() {
		q.stats.Refused[r] = 0
	}
	return q, nil
}

// Hear charges a peer for what it sent, before any of it is verified.
func (q *Quota) Hear(peer string, cost Cost) Decision {
	cost = cost.positive()
	q.mu.Lock()
	defer q.mu.Unlock()
	d := q.charge(q.peers, peer, [numBuckets]int64{bucketEntries: cost.Entries, bucketBytes: cost.Bytes}, []rateRule{
		{PeerEntries, "this peer sends too many entries (%s)", q.cfg.PeerEntries},
		{PeerBytes, "this peer sends too many bytes (%s)", q.cfg.PeerBytes},
	})
	return q.count(d, cost, &q.stats.Heard)
}

// Begin charges a peer for a log that is new here, before it is fetched.
func (q *Quota) Begin(peer string) Decision {
	q.mu.Lock()
	defer q.mu.Unlock()
	d := q.charge(q.peers, peer, [numBuckets]int64{bucketAuthors: 1}, []rateRule{
		bucketAuthors: {PeerAuthors, "this peer brings too many new authors (%s)", q.cfg.PeerAuthors},
	})
	if d.OK {
		q.stats.Begun++
	}
	return q.count(d, Cost{}, &Cost{})
}

// Accuse charges a peer for evidence, before it is verified. If it then proves
// something, [Quota.Proven] gives that back: only what proves nothing costs.
func (q *Quota) Accuse(peer string) Decision {
	q.mu.Lock()
	defer q.mu.Unlock()
	d := q.charge(q.peers, peer, [numBuckets]int64{bucketEvidence: 1}, []rateRule{
		bucketEvidence: {PeerEvidence, "this peer sends too much evidence that proves nothing (%s)", q.cfg.PeerEvidence},
	})
	return q.count(d, Cost{}, &Cost{})
}

// Proven says that the evidence of a peer was good.
func (q *Quota) Proven(peer string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.peers.refund(peer, bucketEvidence)
}

// Config is what the quota goes by, with defaults filled in.
func (q *Quota) Config() Config { return q.cfg }

// Publish charges an author for what it signed and what is new here, if there is
// room for it.
func (q *Quota) Publish(a Author, cost Cost) Decision {
	cost = cost.positive()
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.count(q.publish(a, cost), cost, &q.stats.Published)
}

func (q *Quota) publish(a Author, cost Cost) Decision {
	if a.Exempt {
		return Decision{OK: true}
	}
	if d := q.checkAllowance(a, cost); !d.OK {
		return d
	}
	now, newcomerAt := q.tick(), q.newAuthorsFullAt
	if a.Held == (Room{}) {
		after, wait := q.newAuthors.take(newcomerAt, now, 1)
		if wait != 0 {
			return rateRule{NewAuthors, "there are too many new authors (%s)", q.cfg.NewAuthors}.refuse(wait)
		}
		newcomerAt = after
	}
	d := q.charge(q.authors, a.ID, [numBuckets]int64{bucketEntries: cost.Entries, bucketBytes: cost.Bytes}, []rateRule{
		{AuthorEntries, "this author publishes too many entries (%s)", q.cfg.AuthorEntries},
		{AuthorBytes, "this author publishes too many bytes (%s)", q.cfg.AuthorBytes},
	})
	if d.OK {
		q.newAuthorsFullAt = newcomerAt
	}
	return d
}

// Keep tells whether there is room for entries of an author, however fast they
// come: this node asked for them.
func (q *Quota) Keep(a Author, cost Cost) Decision {
	cost = cost.positive()
	d := Decision{OK: true}
	if !a.Exempt {
		d = q.checkAllowance(a, cost)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.count(d, cost, &q.stats.Kept)
}

// Allowance is the room of an author.
func (q *Quota) Allowance(a Author) Room {
	if a.InUse {
		return q.cfg.Max
	}
	return q.cfg.allowance(a.WorkBits, a.Vouches)
}

func (q *Quota) checkAllowance(a Author, cost Cost) Decision {
	if a.WorkBits < q.cfg.work() && a.Vouches < 1 && !a.InUse {
		return Decision{Rule: TooLittleWork, Reason: fmt.Sprintf(
			"this author did %d bits of work, but needs %d, because nobody you trust vouches for it", a.WorkBits, q.cfg.work())}
	}
	may := q.Allowance(a)
	for _, r := range []struct {
		rule              Rule
		held, more, allow int64
		what              string
	}{
		{RoomEntries, a.Held.Entries, cost.Entries, may.Entries, "entries"},
		{RoomBytes, a.Held.Bytes, cost.Bytes, may.Bytes, "bytes"},
	} {
		if saturatingAdd(max(r.held, 0), r.more) > r.allow {
			return Decision{Rule: r.rule, Reason: fmt.Sprintf(
				"this author has %d %s here and wants to add %d; with %d bits of work and %d vouches, the limit is %d",
				max(r.held, 0), r.what, r.more, a.WorkBits, max(a.Vouches, 0), r.allow)}
		}
	}
	return Decision{OK: true}
}

// rateRule is a rate with the words for having run into it.
type rateRule struct {
	rule Rule
	text string // with %s for the rate's numbers
	rate Rate
}

func (h rateRule) refuse(wait int64) Decision {
	d := Decision{Rule: h.rule, Reason: fmt.Sprintf(h.text, fmt.Sprintf("the limit is %d at once and %g a second", h.rate.Burst, h.rate.PerSecond))}
	if wait == never {
		d.Reason = fmt.Sprintf(h.text, fmt.Sprintf("the limit is %d at once", h.rate.Burst))
		return d
	}
	d.Wait = time.Duration(wait)
	d.Reason += fmt.Sprintf("; try again in %s", max(d.Wait.Round(time.Millisecond), time.Millisecond))
	return d
}

// charge takes from the buckets of a subject, for which there is a hurdle each.
func (q *Quota) charge(c *bucketTable, id string, cost [numBuckets]int64, hurdles []rateRule) Decision {
	if wait, short := c.take(id, q.tick(), cost); wait != 0 {
		return hurdles[short].refuse(wait)
	}
	return Decision{OK: true}
}

func (q *Quota) count(d Decision, cost Cost, passed *Cost) Decision {
	if !d.OK {
		q.stats.Refused[d.Rule]++
		return d
	}
	passed.Entries, passed.Bytes = saturatingAdd(passed.Entries, cost.Entries), saturatingAdd(passed.Bytes, cost.Bytes)
	return d
}

// Stats returns what was decided so far.
func (q *Quota) Stats() Stats {
	q.mu.Lock()
	defer q.mu.Unlock()
	s := q.stats
	s.Refused = maps.Clone(s.Refused)
	s.Peers, s.Authors = len(q.peers.byID), len(q.authors.byID)
	s.Displaced = q.peers.replaced + q.authors.replaced
	return s
}

// tick reads the clock.
func (q *Quota) tick() int64 {
	now := q.cfg.Now()
	if step := now.Sub(q.last); step > 0 {
		q.now += int64(min(step, year))
	}
	q.last = now
	return q.now
}

func (c Cost) positive() Cost { return Cost{max(c.Entries, 0), max(c.Bytes, 0)} }

// Refuse counts a refusal that was decided elsewhere, as by [Stock.Admit].
func (q *Quota) Refuse(d Decision) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.count(d, Cost{}, &Cost{})
}
