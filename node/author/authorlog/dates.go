package authorlog

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/store"
)

const (
	// maxDatedLogs bounds the number of logs whose timestamps are cached.
	maxDatedLogs = 1000
	// To date a log entry, at most maxStampsPerAuthority timestamps from each of maxAuthorities issuers are verified.
	maxStampsPerAuthority, maxAuthorities = 2, 8
	// stampRecheckInterval is the minimum time before a failed timestamp is verified again. The Bitcoin header file
	// may have grown by then.
	stampRecheckInterval = 10 * time.Second
)

// DatesConfig configures [Dates].
type DatesConfig struct {
	// Trust lists the trusted timestamp authorities and Bitcoin headers. Nil means the defaults.
	Trust *dated.Trust
	// StampsEnabled is set if this node requests timestamps for its own log.
	StampsEnabled bool
}

// DatesDeps are the dependencies of [Dates].
type DatesDeps struct {
	Me        *identity.Author
	Store     *store.Store
	Ledger    *ledger.Ledger
	Clock     clock.Source
	Validator *Validator
}

// Dates determines the time before which an entry existed, from the timestamps in its log and from witnesses. An
// invalid or missing timestamp yields no date, and is never an error.
type Dates struct {
	deps DatesDeps
	log  *slog.Logger
	cfg  DatesConfig

	mu   sync.Mutex // held while a log is added to the timestamp cache
	logs *lru.LRU[ledger.AuthorID, *logStamps]
}

// logStamps caches the timestamps in one log, up to head.
type logStamps struct {
	// isStale is set when a new timestamp entry has been indexed, so that the cache is reloaded. Checking whether the
	// log has grown is not enough, because an entry is indexed only after it is appended.
	isStale atomic.Bool

	mu   sync.Mutex
	head ledger.Head
	all  []*stamp // the log's timestamps, sorted by the log size they cover, then entry index
}

type stamp struct {
	index, size uint64
	authority   uint64 // log index of the timestamp authority's certificates; 0 for Bitcoin
	kind        dated.Kind

	checked time.Time // time of the last verification, or zero
	date    api.Date
	err     error
}

// NewDates returns a Dates. It reads the timestamps of a log when they are first needed.
func NewDates(cfg DatesConfig, deps DatesDeps, log *slog.Logger) *Dates {
	return &Dates{cfg: cfg, deps: deps, log: log, logs: lru.New[ledger.AuthorID, *logStamps](maxDatedLogs)}
}

// Checker returns the configured dated.Trust, or the default.
func (d *Dates) Checker() dated.Trust {
	if t := d.cfg.Trust; t != nil {
		return *t
	}
	return dated.Trust{}
}

// onEntries marks the cached timestamps of a log as stale when a new one has been stored.
func (d *Dates) onEntries(entries []*ledger.Entry) {
	for _, e := range entries {
		if a, ok := e.Statement.(*ledger.Attest); ok && a.PredicateType == dated.Predicate {
			if s, ok := d.logs.Peek(e.Author); ok {
				s.isStale.Store(true)
			}
		}
	}
}

// withStamps adds any new timestamp entries of author's log to the cache, and calls do with that log's cached
// timestamps while holding their lock.
func (d *Dates) withStamps(author ledger.AuthorID, do func(*logStamps)) {
	head, err := d.deps.Ledger.Head(author)
	if err != nil {
		return
	}
	d.mu.Lock()
	s, ok := d.logs.Get(author)
	if !ok {
		s = &logStamps{}
		d.logs.Set(author, s)
	}
	d.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isStale.Swap(false) || s.head.Root != head.Root {
		d.update(s, author, head)
	}
	do(s)
}

func (d *Dates) update(s *logStamps, author ledger.AuthorID, head ledger.Head) {
	if !d.hasPrefix(author, s.head.Size, s.head.Root) {
		s.all = nil
	}
	known := map[uint64]bool{}
	for _, one := range s.all {
		known[one.index] = true
	}
	var places []uint64
	err := d.deps.Store.EachAbout(string(dated.Subject(author)), author, func(at store.EntryAt) bool {
		if !known[at.Index] && at.Index < head.Size {
			places = append(places, at.Index)
		}
		return true
	})
	if err != nil {
		d.log.Warn("cannot read the timestamps of a log", "author", author, "err", err)
		return
	}
	for _, index := range places {
		e, read, ok := d.stampAt(author, index)
		if !ok {
			continue
		}
		one := &stamp{index: index, size: e.Size, kind: read.Kind, authority: e.Certificates}
		if one.kind == dated.Authority && one.authority == 0 {
			one.authority = index
		}
		s.all = append(s.all, one)
	}
	slices.SortFunc(s.all, func(a, b *stamp) int { return slices.Compare([]uint64{a.size, a.index}, []uint64{b.size, b.index}) })
	s.head = head
}

// hasPrefix reports whether the first size entries of author's log still hash to root. An author may replace the
// history after a key theft.
func (d *Dates) hasPrefix(author ledger.AuthorID, size uint64, root tlog.Hash) bool {
	now, err := d.deps.Ledger.RootAt(author, size)
	return size > 0 && err == nil && now == root
}

// stampAt decodes the timestamp in a log entry without verifying it. ok is false if the entry has none.
func (d *Dates) stampAt(author ledger.AuthorID, index uint64) (e dated.Entry, s dated.Stamp, ok bool) {
	leaves, err := d.deps.Ledger.Leaves(author, index, index+1)
	if err != nil || len(leaves) == 0 {
		return e, s, false
	}
	entry, err := ledger.DecodeEntry(author, index, leaves[0])
	if err != nil {
		return e, s, false
	}
	if a, isAttest := entry.Statement.(*ledger.Attest); isAttest {
		e, ok = dated.EntryIn(a)
	}
	s, err = dated.DecodeStamp(e.Stamp)
	return e, s, ok && err == nil && e.Size <= index && e.Certificates < index
}

// IsStamp reports whether the entry at index in author's log is a timestamp.
func (d *Dates) IsStamp(author ledger.AuthorID, index uint64) bool {
	_, _, ok := d.stampAt(author, index)
	return ok
}

// CertificatesAt returns the certificates embedded in the timestamp entry at index.
func (d *Dates) CertificatesAt(author ledger.AuthorID, index uint64) [][]byte {
	_, s, _ := d.stampAt(author, index)
	return s.Certificates
}

// loadStamp reads a timestamp with its certificates and the checkpoint that it must cover.
func (d *Dates) loadStamp(author ledger.AuthorID, one *stamp) (p dated.Proof, err error) {
	e, s, _ := d.stampAt(author, one.index)
	if e.Certificates > 0 {
		s.Certificates = d.CertificatesAt(author, e.Certificates)
	}
	p = dated.Proof{Stamp: s, Checkpoint: ledger.Checkpoint{Origin: ledger.Origin(d.deps.Ledger.Network(), author), Size: one.size}}
	p.Checkpoint.Root, err = d.deps.Ledger.RootAt(author, one.size)
	return p, err
}

// check verifies a timestamp and caches the result. The caller must hold the lock of its logStamps.
func (d *Dates) check(author ledger.AuthorID, one *stamp) error {
	if one.checked.IsZero() || (one.err != nil && time.Since(one.checked) > stampRecheckInterval) {
		var p dated.Proof
		if p, one.err = d.loadStamp(author, one); one.err == nil {
			before, by, err := d.Checker().Check(p.Stamp, p.Checkpoint.Text())
			one.date, one.err = DateOf(one.kind, before, by), err
		}
		one.checked = time.Now()
	}
	if one.err != nil {
		return one.err
	}
	return dated.CheckClock(one.kind, one.date.Before, d.deps.Clock.Now())
}

// covering returns the first few timestamps of each authority that cover the entry at index. It does not verify them.
func (s *logStamps) covering(index uint64) (some []*stamp) {
	from, _ := slices.BinarySearchFunc(s.all, index, func(one *stamp, index uint64) int { return map[bool]int{true: 1, false: -1}[one.size > index] })
	taken := map[uint64]int{}
	for _, one := range s.all[from:] {
		if n, known := taken[one.authority]; n < maxStampsPerAuthority && (known || len(taken) < maxAuthorities) {
			taken[one.authority], some = n+1, append(some, one)
		}
	}
	return some
}

// Earliest returns the earliest verified timestamp of an entry, or nil.
func (d *Dates) Earliest(author ledger.AuthorID, index uint64) *api.Date {
	if d == nil {
		return nil
	}
	return d.earliest(author, index, d.currentWitnessed(author))
}

// TimeOf returns a function that looks up the earliest time at which an entry is known to have existed. Without a
// timestamp, that is the current time.
func (d *Dates) TimeOf(at store.EntryAt) func() time.Time {
	return func() time.Time {
		if first := d.Earliest(at.Author, at.Index); first != nil {
			return first.Before
		}
		return d.deps.Clock.Now()
	}
}

func (d *Dates) earliest(author ledger.AuthorID, index uint64, now witnessedRecord) *api.Date {
	first := d.witnessed(author, index, now)
	d.withStamps(author, func(s *logStamps) {
		for _, one := range s.covering(index) {
			if d.check(author, one) == nil && (first == nil || one.date.Before.Before(first.Before)) {
				first = new(one.date)
			}
		}
	})
	return first
}

// describe sets the earliest verified timestamp of each of entries, which are from author's log. If an entry is itself
// a timestamp, the result of verifying it is appended to its About field.
func (d *Dates) describe(author ledger.AuthorID, entries []api.LogEntry) {
	if d == nil {
		return
	}
	now := d.currentWitnessed(author)
	for i := range entries {
		e := &entries[i]
		e.Dated = d.earliest(author, e.Index, now)
		e.DatePending = e.Dated == nil && d.cfg.StampsEnabled && author == d.deps.Me.ID
		d.withStamps(author, func(s *logStamps) {
			at := slices.IndexFunc(s.all, func(one *stamp) bool { return one.index == e.Index })
			if at < 0 {
				return
			}
			if e.DatePending = false; d.check(author, s.all[at]) == nil {
				e.About += ": " + s.all[at].date.String()
			} else {
				e.About += "; " + d.check(author, s.all[at]).Error()
			}
		})
	}
}

// prove returns the timestamps that date the entry at index in author's log, as text lines for a proof file. Each line
// has a consistency proof to the log's checkpoint of the given size. Timestamp authorities that this node does not
// trust are included, because the proof's reader may trust them.
func (d *Dates) prove(ctx context.Context, author ledger.AuthorID, index, size uint64) (lines []string) {
	d.withStamps(author, func(s *logStamps) {
		holds := map[uint64]bool{}
		for _, one := range s.covering(index) {
			if one.size > size || holds[one.authority] {
				continue
			}
			p, err := d.loadStamp(author, one)
			if err == nil {
				p.Growth, err = d.deps.Ledger.ProveConsistency(ctx, author, one.size, size)
			}
			if err == nil {
				holds[one.authority], lines = d.check(author, one) == nil, append(lines, p.Line())
			}
		}
	})
	return lines
}

// witnessedKey is the key prefix of witnessedRecord values in the bucket store.Storage. It is followed by AUTHOR/SIZE.
// These records are needed because a log keeps only its newest cosignatures, but the oldest ones best prove how early
// an entry existed.
const witnessedKey = "seen/"

// witnessedRecord records when witnesses cosigned the first Size entries of a log.
type witnessedRecord struct {
	Size uint64    `json:"size"`
	Root tlog.Hash `json:"root"`
	Date *api.Date `json:"date"` // when the witnesses cosigned; nil if too few did to form a quorum
}

func (d *Dates) currentWitnessed(author ledger.AuthorID) witnessedRecord {
	if d.deps.Validator.Rule.Policy == nil {
		return witnessedRecord{}
	}
	s, _ := d.deps.Validator.Observation(author, 1) // an error counts as no quorum
	return witnessedRecord{s.Checkpoint.Size, s.Checkpoint.Root, witnessedDate(s)}
}

func (d *Dates) witnessed(author ledger.AuthorID, index uint64, now witnessedRecord) *api.Date {
	if first := d.firstWitnessed(author, index+1); first.Date != nil {
		return first.Date
	}
	if now.Size > index {
		return now.Date
	}
	return nil
}

// firstWitnessed returns the oldest stored record that witnesses cosigned at least size entries of author's log, or
// the zero value if there is none.
func (d *Dates) firstWitnessed(author ledger.AuthorID, size uint64) (first witnessedRecord) {
	if d.deps.Validator.Rule.Policy == nil {
		return first
	}
	_ = d.deps.Store.Storage().View(func(tx kv.Txn) error { // on error, callers use the newest cosignatures
		for _, b := range tx.Each(witnessedKey+string(author)+"/", fmt.Sprintf("%020d", size)) {
			return json.Unmarshal(b, &first)
		}
		return nil
	})
	if !d.hasPrefix(author, first.Size, first.Root) {
		return witnessedRecord{}
	}
	return first
}

// RecordWitnessed saves when witnesses first cosigned the current logs of authors.
func (d *Dates) RecordWitnessed(authors []ledger.AuthorID) {
	if d.deps.Validator.Rule.Policy == nil {
		return
	}
	for _, author := range authors {
		if head, err := d.deps.Ledger.Head(author); err != nil || d.firstWitnessed(author, head.Size).Date != nil {
			continue
		}
		now := d.currentWitnessed(author)
		if now.Date == nil || d.firstWitnessed(author, now.Size).Date != nil {
			continue
		}
		if now.Date.Before.Sub(d.deps.Clock.Now()) > policy.MaxAhead {
			continue // wait for a cosignature from a corrected clock
		}
		b, err := json.Marshal(now)
		if err == nil {
			err = d.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(fmt.Sprintf("%s%s/%020d", witnessedKey, author, now.Size), b) })
		}
		if err != nil {
			d.log.Warn("cannot save when witnesses saw a log", "author", author, "err", err)
		}
	}
}
