package quota

import (
	"fmt"
	"maps"
	"sync"
	"time"
)

// Cost is the number of entries and bytes to charge against a quota. Negative values count as zero.
type Cost struct {
	Entries, Bytes int64
}

// Author holds the facts about an author that quota decisions depend on. The caller must have verified them.
type Author struct {
	ID       string
	WorkBits int  // bits of verified proof of work in the author's first log entry
	Vouches  int  // number of trusted authors who currently vouch for this author
	Held     Room // current storage use; zero for a new log
	Exempt   bool // no limits apply: this node's own author, or a followed one
	InUse    bool // the author's images are in use here; grants the quota [Config.Max], so revocations still fit
}

// Rule names the limit that caused a refusal. Its values are usable as metric labels.
type Rule string

// Limits that can cause a refusal.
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

// Decision is the result of a quota check.
type Decision struct {
	OK     bool
	Rule   Rule          // the exceeded limit; "" if OK
	Reason string        // human-readable explanation; "" if OK
	Wait   time.Duration // delay before a retry may succeed; 0 if OK or if waiting does not help
}

// Stats holds a Quota's metrics. Counters are cumulative since New.
type Stats struct {
	Peers, Authors int             // numbers of peers and authors whose rates are currently tracked
	Displaced      uint64          // peers and authors evicted before their token buckets refilled
	Heard          Cost            // entries and bytes that passed the per-peer rate limit
	Published      Cost            // new entries and bytes that passed the per-author limits
	Kept           Cost            // requested entries and bytes that passed the storage quota
	Begun          int64           // downloads of unknown logs that were allowed
	Refused        map[Rule]uint64 // refusals per limit; has an entry for every Rule
}

// Quota applies rate limits and per-author storage quotas. It is safe for concurrent use. It does not track storage
// use, so callers must hold the author's log lock to keep [Author.Held] accurate.
type Quota struct {
	cfg Config

	mu               sync.Mutex
	last             time.Time // last value returned by cfg.Now
	now              int64     // monotonic nanoseconds since New
	peers            *bucketTable
	authors          *bucketTable
	newAuthors       limit
	newAuthorsFullAt int64 // when the token bucket for new authors will be full, in nanoseconds since New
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

// Hear counts log entries received from peer against that peer's rate limit, and returns whether to process them. Call
// it before verifying the entries.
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

// Begin decides whether the log of a previously unknown author may be downloaded from peer, and counts it against that
// peer's rate limit. Call it before the download.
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

// Accuse applies the rate limit for a peer that sends evidence of an author's misbehaviour, such as a forked log. Call
// it before verifying the evidence. If the evidence is valid, call [Quota.Proven] to refund the token.
func (q *Quota) Accuse(peer string) Decision {
	q.mu.Lock()
	defer q.mu.Unlock()
	d := q.charge(q.peers, peer, [numBuckets]int64{bucketEvidence: 1}, []rateRule{
		bucketEvidence: {PeerEvidence, "this peer sends too much evidence that proves nothing (%s)", q.cfg.PeerEvidence},
	})
	return q.count(d, Cost{}, &Cost{})
}

// Proven refunds the rate-limit token that [Quota.Accuse] took from peer. Call it once the peer's evidence of an
// author's misbehaviour proves valid.
func (q *Quota) Proven(peer string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.peers.refund(peer, bucketEvidence)
}

// Config returns q's configuration, with defaults filled in.
func (q *Quota) Config() Config { return q.cfg }

// Publish checks new, verified entries against the author's storage quota and rate limits, and charges them if they
// are allowed.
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

// Keep checks entries against the author's storage quota only. It applies no rate limit, because this node requested
// them.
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

// Allowance returns the author's storage quota.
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

// rateRule is a rate limit with the message to report when it is exceeded.
type rateRule struct {
	rule Rule
	text string // the refusal message, with %s for the rate's numbers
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

// charge takes cost[i] tokens from each bucket i that c holds for the peer or author id. If bucket i has too few, it
// takes nothing and returns a refusal that names rules[i].
func (q *Quota) charge(c *bucketTable, id string, cost [numBuckets]int64, rules []rateRule) Decision {
	if wait, short := c.take(id, q.tick(), cost); wait != 0 {
		return rules[short].refuse(wait)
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

// Stats returns a snapshot of q's counters.
func (q *Quota) Stats() Stats {
	q.mu.Lock()
	defer q.mu.Unlock()
	s := q.stats
	s.Refused = maps.Clone(s.Refused)
	s.Peers, s.Authors = len(q.peers.byID), len(q.authors.byID)
	s.Displaced = q.peers.replaced + q.authors.replaced
	return s
}

// tick advances q's monotonic clock and returns it, in nanoseconds.
func (q *Quota) tick() int64 {
	now := q.cfg.Now()
	if step := now.Sub(q.last); step > 0 {
		q.now += int64(min(step, year))
	}
	q.last = now
	return q.now
}

func (c Cost) positive() Cost { return Cost{max(c.Entries, 0), max(c.Bytes, 0)} }

// Refuse adds a refusal made outside q, such as by [Stock.Admit], to the statistics.
func (q *Quota) Refuse(d Decision) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.count(d, Cost{}, &Cost{})
}
