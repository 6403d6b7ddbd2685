package api

import (
	"time"
)

// TimestampService is the status of one timestamp service.
type TimestampService struct {
	Service      string    `json:"service"`           // a URL, or bitcoin
	Dated        time.Time `json:"dated,omitzero"`    // when its last timestamp arrived
	Pending      int       `json:"pending,omitempty"` // timestamps that are waiting for a Bitcoin block
	FailingSince time.Time `json:"failing_since,omitzero"`
	Problem      string    `json:"problem,omitempty"` // why the service is failing
}

// JournalDated is a range of journal entries that provably existed before a given time.
type JournalDated struct {
	From   uint64    `json:"from"` // number of the first entry
	To     uint64    `json:"to"`   // number of the last entry
	Before time.Time `json:"before"`
	By     string    `json:"by"` // the timestamp authority or Bitcoin block
}

// JournalDates is the result of verifying a journal's timestamps.
type JournalDates struct {
	Days []JournalDated `json:"days,omitempty"` // entry ranges, grouped by the UTC day of their earliest timestamp
	// Late lists the entries that were first timestamped more than a day after their own recorded time.
	Late []JournalDated `json:"late,omitempty"`
	// Changed is a range in which entries were altered or removed after they were timestamped.
	Changed  *JournalDated `json:"changed,omitempty"`
	NotDated []string      `json:"not_dated,omitempty"` // reasons why timestamps were rejected
}

// Values of Date.Kind, which says what type of source proves a timestamp: a timestamp authority, a Bitcoin block, or
// witnesses that cosigned the log.
const (
	ByBitcoin   = "bitcoin"
	ByWitnesses = "witnesses"
)

// Date is a verified timestamp: a log entry existed by the time Before. The entry may be much older.
type Date struct {
	Before time.Time `json:"before"`
	Kind   string    `json:"kind"` // type of source that proves the time: "authority", "bitcoin" or "witnesses"
	By     string    `json:"by"`   // names the timestamp authority, Bitcoin block or witnesses proving the time
}

// String returns a human-readable description of the timestamp.
func (d Date) String() string {
	switch at := d.Before.UTC(); d.Kind {
	case ByBitcoin:
		return "said before " + at.Format("2006-01-02 15 UTC") + ", by " + d.By
	case ByWitnesses:
		return "said before " + at.Format(time.DateTime) + " UTC, as " + d.By + " saw"
	default:
		return "said before " + at.Format(time.DateTime) + " UTC, as " + d.By + " signed"
	}
}
