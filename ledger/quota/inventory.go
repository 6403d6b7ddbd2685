package quota

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"
)

// Log holds the size and usage of another author's stored log.
type Log struct {
	Entries, Bytes int64
	WorkBits       int
	Since          time.Time // when the log was first stored
	Used           time.Time // time of the last local request; zero if never
	Fetched        bool      // one of the author's images was fetched locally
	Frozen         bool      // the author provably broke the log's rules
}

// Regard holds the local information about an author that affects whether the author's log is evicted.
type Regard struct {
	Kept    bool // never evict, because the user named the author
	Asked   bool // a request by this node's own user is waiting for the author's log
	Vouches int  // number of trusted authors who vouch for this author
}

// Stock is the inventory of other authors' stored logs. It enforces [Config.Total] by choosing logs to evict, as the
// package comment describes. It is safe for concurrent use.
type Stock struct {
	cfg Config

	mu      sync.Mutex
	logs    map[string]*Log
	bytes   int64
	refused lastRefusal
}

// lastRefusal caches the eviction rank of the last author log that was refused for lack of storage. Logs that rank no
// higher can then be refused without scanning all stored logs again.
type lastRefusal struct {
	until time.Time
	rank  rank
}

// refusalTTL is how long Stock reuses a decision to refuse a log for lack of storage, before it scans for logs to
// evict again.
const refusalTTL = time.Second

// NewStock returns an empty Stock. cfg must be valid.
func NewStock(cfg Config) *Stock {
	return &Stock{cfg: cfg.WithDefaults(), logs: map[string]*Log{}}
}

// Get returns the record for the author's log, and whether it exists.
func (s *Stock) Get(author string) (Log, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.logs[author]; l != nil {
		return *l, true
	}
	return Log{}, false
}

// All yields the records of all logs, by author. The loop must not call methods of s.
func (s *Stock) All() iter.Seq2[string, Log] {
	return func(yield func(string, Log) bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		for author, l := range s.logs {
			if !yield(author, *l) {
				return
			}
		}
	}
}

// Set adds or replaces the record for the author's log.
func (s *Stock) Set(author string, l Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.logs[author]; old != nil {
		s.bytes -= old.Bytes
	}
	s.logs[author] = &l
	s.bytes += l.Bytes
}

// Use records a local request for the author's log. fetched means that one of the author's images was fetched.
func (s *Stock) Use(author string, fetched bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.logs[author]; l != nil {
		l.Used = s.cfg.Now()
		l.Fetched = l.Fetched || fetched
	}
}

// Remove deletes the record for the author's log.
func (s *Stock) Remove(author string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.logs[author]; l != nil {
		s.bytes -= l.Bytes
		delete(s.logs, author)
	}
	s.refused = lastRefusal{}
}

// Totals holds aggregate statistics of all stored logs.
type Totals struct {
	Authors, Entries, Bytes int64
	Largest                 int64 // bytes of the largest log
	Frozen                  int64 // number of logs known to be frozen for a rule violation, such as a fork
}

// Totals returns aggregate statistics of the stored logs.
func (s *Stock) Totals() Totals {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := Totals{Authors: int64(len(s.logs)), Bytes: s.bytes}
	for _, l := range s.logs {
		t.Entries += l.Entries
		t.Largest = max(t.Largest, l.Bytes)
		if l.Frozen {
			t.Frozen++
		}
	}
	return t
}

// Admit decides whether the log of author a may grow by cost within the total storage limit. giveUp lists the authors
// whose logs the caller must evict first. Set asked if a local request needs the log.
//
// The callbacks are used only when Admit has to evict. regard says how much the node values an author, and is called
// for every stored log. frozen reports whether an author provably broke the log's rules, and is called only for the
// chosen candidates.
func (s *Stock) Admit(a Author, asked bool, cost Cost, regard func(author string) Regard, frozen func(author string) bool) (giveUp []string, d Decision) {
	s.mu.Lock()
	defer s.mu.Unlock()
	cost = cost.positive()
	authors, bytes := int64(len(s.logs))-s.cfg.Total.Authors, saturatingAdd(s.bytes, cost.Bytes)-s.cfg.Total.Bytes
	if s.logs[a.ID] == nil {
		authors++
	} else {
		authors = 0
	}
	if a.Exempt || (authors <= 0 && bytes <= 0) {
		return nil, Decision{OK: true}
	}
	now := s.cfg.Now()
	mine := rank{requested: asked, vouches: a.Vouches, bits: a.WorkBits}
	if now.Before(s.refused.until) && mine.compare(s.refused.rank) <= 0 {
		return nil, s.refuse(authors)
	}
	giveUp, ok := s.chooseEvictions(a.ID, mine, authors, bytes, regard, frozen, now)
	if !ok {
		s.refused = lastRefusal{now.Add(refusalTTL), mine}
		return nil, s.refuse(authors)
	}
	return giveUp, Decision{OK: true}
}

func (s *Stock) refuse(authors int64) Decision {
	const none = "and none of them can be removed for this one"
	if authors > 0 {
		return Decision{Rule: TotalAuthors, Reason: fmt.Sprintf("this node keeps the logs of %d authors, which is its limit, %s", len(s.logs), none)}
	}
	return Decision{Rule: TotalBytes, Reason: fmt.Sprintf("the logs here use %d of the %d bytes allowed, %s", s.bytes, s.cfg.Total.Bytes, none)}
}

// evictionDivisor makes evictions of author logs less frequent. Each frees what is needed, plus 1/evictionDivisor of
// the total storage limit.
const evictionDivisor = 256

// chooseEvictions returns the authors of the least valuable logs whose removal frees the given number of logs
// (authors) and bytes, plus headroom so that evictions are batched. It reports whether enough can be freed. self is
// the author whose log needs the space, and mine is that log's rank. regard says how much the node values an author,
// and frozen reports whether an author provably broke the log's rules.
func (s *Stock) chooseEvictions(
	self string, mine rank, authors, bytes int64,
	regard func(string) Regard, frozen func(string) bool, now time.Time,
) ([]string, bool) {
	order, numFrozen := s.candidates(self, mine, regard, now)
	var out []string
	var freed, freedBytes int64
	enough := func(more int64) bool {
		return (authors <= 0 || freed >= authors+more*(s.cfg.Total.Authors/evictionDivisor)) &&
			(bytes <= 0 || freedBytes >= bytes+more*(s.cfg.Total.Bytes/evictionDivisor))
	}
	for _, id := range order {
		if enough(1) {
			break
		}
		l := s.logs[id]
		if is := frozen(id); is != l.Frozen {
			l.Frozen = is
			if is {
				numFrozen++
			} else {
				numFrozen--
			}
		}
		if l.Frozen && numFrozen <= s.cfg.Total.Authors/2 {
			continue
		}
		out, freed, freedBytes = append(out, id), freed+1, freedBytes+l.Bytes
		if l.Frozen {
			numFrozen--
		}
	}
	return out, enough(0)
}

// candidates returns the authors whose logs may be evicted to make space for the log of author self, least valuable
// first. mine is the rank of self's log. numFrozen is the number of stored logs known to be frozen for a rule
// violation. regard says how much the node values an author.
func (s *Stock) candidates(self string, mine rank, regard func(string) Regard, now time.Time) (order []string, numFrozen int64) {
	ranks := map[string]rank{}
	for id, l := range s.logs {
		if l.Frozen {
			numFrozen++
		}
		r := regard(id)
		if id == self || r.Kept || l.Fetched {
			continue
		}
		its := rank{
			requested: r.Asked || (!l.Used.IsZero() && now.Sub(l.Used) < s.cfg.Unused), vouches: r.Vouches, bits: l.WorkBits, last: l.Since,
		}
		if l.Used.After(its.last) {
			its.last = l.Used
		}
		c := mine.compare(its)
		if c > 0 || (c == 0 && now.Sub(its.last) >= s.cfg.Unused) {
			ranks[id] = its
			order = append(order, id)
		}
	}
	slices.SortFunc(order, func(a, b string) int {
		return cmp.Or(ranks[a].compare(ranks[b]), ranks[a].last.Compare(ranks[b].last), cmp.Compare(a, b))
	})
	return order, numFrozen
}

// rank orders logs by how much they are worth keeping.
type rank struct {
	requested bool // this node's own user requested the log, now or recently
	vouches   int
	bits      int
	last      time.Time // when the log was added or last used
}

// compare orders two logs by how much they are worth keeping: first by whether they were requested locally, then by
// vouches, then by proof of work. It ignores the time of last use.
func (r rank) compare(o rank) int {
	if r.requested != o.requested {
		if r.requested {
			return 1
		}
		return -1
	}
	return cmp.Or(cmp.Compare(r.vouches, o.vouches), cmp.Compare(r.bits, o.bits))
}
