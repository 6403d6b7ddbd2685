package reputation

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
)

// ErrBadRecord means that a stored reputation record is malformed.
var ErrBadRecord = errors.New("bad reputation record")

// maxRecord bounds an encoded record in bytes; a full one has about 2,500.
const maxRecord = 8 << 10

// Change holds the updated reputation record of a peer or author, for the caller to store. A nil Record means that the
// stored record should be deleted.
type Change struct {
	Subject Subject
	Record  []byte
}

// Changed returns the reputation records that have changed since the last call, sorted by peer or author, for the
// caller to persist. A crash then loses only the events recorded afterwards.
func (b *Book) Changed() []Change {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make([]Change, 0, len(b.dirty))
	for s := range b.dirty {
		c := Change{Subject: s}
		if h := b.byKind[s.Kind][s.ID]; h != nil { // present, even if evicted and re-added meanwhile
			c.Record = h.encode()
		}
		out = append(out, c)
	}
	clear(b.dirty)
	slices.SortFunc(out, func(x, y Change) int {
		return cmpSubject(x.Subject, y.Subject)
	})
	return out
}

// Restore loads a stored record, replacing the subject's history. An invalid record returns ErrBadRecord and changes
// nothing. A record dated in the future, as after the clock was set back, counts as written now.
func (b *Book) Restore(s Subject, record []byte) error {
	if !s.valid() {
		return fmt.Errorf("restoring %q %q: %w", s.Kind, s.ID, ErrBadRecord)
	}
	h, err := decodeHistory(record)
	if err != nil {
		return fmt.Errorf("restoring %s %s: %w", s.Kind, s.ID, err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now()
	h.clampTo(now)
	h.decay(now, b.cfg.HalfLife)
	b.byKind[s.Kind][s.ID] = h
	delete(b.dirty, s)
	if len(b.byKind[s.Kind]) > b.cfg.MaxSubjects {
		b.evict(s.Kind)
	}
	return nil
}

// wireRecord is the stored JSON form of a history; see the package comment.
type wireRecord struct {
	Version       int        `json:"v"`
	At            int64      `json:"at"`
	Verified      *wireSum   `json:"verified,omitempty"`
	BadPiece      *wireSum   `json:"bad_piece,omitempty"`
	BadSignature  *wireSum   `json:"bad_signature,omitempty"`
	BrokenPromise *wireSum   `json:"broken_promise,omitempty"`
	Timeout       *wireSum   `json:"timeout,omitempty"`
	Delays        *wireSum   `json:"delays,omitempty"`
	Answers       *wireSum   `json:"answers,omitempty"`
	Hours         []wireHour `json:"hours,omitempty"`
}

type wireSum struct {
	Weight float64 `json:"w"`
	Last   int64   `json:"last"`
}

type wireHour struct {
	Hour   int64   `json:"h"`
	Counts []int64 `json:"n"`
}

// slots maps each sum in h to its field in w.
func (w *wireRecord) slots(h *history) map[*decayingSum]**wireSum {
	return map[*decayingSum]**wireSum{
		&h.sums[Verified]:      &w.Verified,
		&h.sums[BadPiece]:      &w.BadPiece,
		&h.sums[BadSignature]:  &w.BadSignature,
		&h.sums[BrokenPromise]: &w.BrokenPromise,
		&h.sums[Timeout]:       &w.Timeout,
		&h.delays:              &w.Delays,
		&h.responses:           &w.Answers,
	}
}

func (h *history) encode() []byte {
	w := wireRecord{Version: 1, At: h.at}
	for t, slot := range w.slots(h) {
		if t.last != 0 {
			*slot = &wireSum{t.weight, t.last}
		}
	}
	for _, x := range h.hours {
		w.Hours = append(w.Hours, wireHour{x.hour, x.counts[:]})
	}
	b, err := json.Marshal(w)
	if err != nil { // only for infinite weights, which maxSum rules out
		panic(fmt.Sprintf("reputation: encoding record: %v", err))
	}
	return b
}

func decodeHistory(b []byte) (*history, error) {
	if len(b) > maxRecord {
		return nil, fmt.Errorf("%d bytes: %w", len(b), ErrBadRecord)
	}
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	var w wireRecord
	if err := dec.Decode(&w); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadRecord, err)
	}
	if _, err := dec.Token(); err != io.EOF {
		return nil, fmt.Errorf("%w: trailing data", ErrBadRecord)
	}
	if w.Version != 1 || w.At <= 0 || w.At > maxSum || len(w.Hours) > hoursKept+1 {
		return nil, fmt.Errorf("%w: out of range", ErrBadRecord)
	}
	h := &history{at: w.At}
	for t, slot := range w.slots(h) {
		if *slot == nil {
			continue
		}
		*t = decayingSum{(*slot).Weight, (*slot).Last}
		if !(t.weight >= 0 && t.weight <= maxSum) || t.last <= 0 || t.last > w.At {
			return nil, fmt.Errorf("%w: tally out of range", ErrBadRecord)
		}
	}
	return h, h.decodeHours(w.Hours)
}

func (h *history) decodeHours(hours []wireHour) error {
	before := int64(math.MinInt64)
	for _, x := range hours {
		if x.Hour <= before || x.Hour < 0 || x.Hour > h.at/3600 || len(x.Counts) != int(numEvents) {
			return fmt.Errorf("%w: hours out of order", ErrBadRecord)
		}
		before = x.Hour
		y := hourBucket{hour: x.Hour}
		for e, n := range x.Counts {
			if n < 0 || n > maxSum {
				return fmt.Errorf("%w: count out of range", ErrBadRecord)
			}
			y.counts[e] = n
		}
		h.hours = append(h.hours, y)
	}
	return nil
}

// clampTo shifts h's timestamps back to now, in Unix seconds, if h is dated in the future.
func (h *history) clampTo(now int64) {
	if h.at <= now {
		return
	}
	shift := h.at - now
	h.at = now
	for t := range (&wireRecord{}).slots(h) {
		if t.last != 0 {
			t.last = max(t.last-shift, 1)
		}
	}
	if len(h.hours) == 0 {
		return
	}
	hourShift := h.hours[len(h.hours)-1].hour - now/3600
	for i := range h.hours {
		h.hours[i].hour -= hourShift
	}
	h.hours = slices.DeleteFunc(h.hours, func(x hourBucket) bool { return x.hour < 0 })
}

func cmpSubject(x, y Subject) int {
	if x.Kind != y.Kind {
		return bytes.Compare([]byte(x.Kind), []byte(y.Kind))
	}
	return bytes.Compare([]byte(x.ID), []byte(y.ID))
}
