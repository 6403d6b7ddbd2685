package views

import "time"

// JournalCopiedTo is a node that keeps a copy of this machine's journal.
type JournalCopiedTo struct {
	Peer    string `json:"peer"`
	Entries uint64 `json:"entries"`         // number of entries in the copy
	Behind  uint64 `json:"behind"`          // number of entries that are not copied yet
	Error   string `json:"error,omitempty"` // why copying fails, if it does
}

// JournalCopy is a copy, on this node, of another machine's journal.
type JournalCopy struct {
	Author  string    `json:"author"`
	Name    string    `json:"name"` // your name for the machine
	Entries uint64    `json:"entries"`
	Heard   time.Time `json:"heard"` // when the machine last contacted this node
	Silent  bool      `json:"silent"`
	// Wrong is "changed" or "shorter" if the journal on its machine no longer matches the copy.
	Wrong string     `json:"wrong,omitempty"`
	Since *time.Time `json:"since,omitempty"` // when the mismatch was detected
	// Missed is the number of entries that the machine pruned before they could be copied.
	Missed uint64 `json:"missed,omitempty"`
}
