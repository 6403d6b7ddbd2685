package dated

import (
	"bytes"
	"encoding/json"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// Predicate is the predicate type of attestations that carry a timestamp.
const Predicate = "https://github.com/dockchains/dockchain/dated/v1"

// Subject returns the subject digest shared by all timestamp attestations in the author's log.
func Subject(author ledger.AuthorID) digest.Digest {
	return digest.FromString(Predicate + "\n" + string(author))
}

// Entry is the JSON predicate of a log entry that records a timestamp for an earlier checkpoint of the same log.
type Entry struct {
	Size  uint64 `json:"size"`  // size of the timestamped checkpoint
	Stamp []byte `json:"stamp"` // output of Stamp.Encode
	// Certificates is the index of an earlier entry that holds this stamp's certificates, or 0 if Stamp includes them.
	Certificates uint64 `json:"certificates,omitempty"`
}

// Attest encodes e as a statement for the author's log.
func (e Entry) Attest(author ledger.AuthorID) *ledger.Attest {
	b, _ := json.Marshal(e) // numbers and bytes always encode
	return &ledger.Attest{Name: string(author), Subject: Subject(author), PredicateType: Predicate, Predicate: b}
}

// EntryIn decodes the timestamp in a. It accepts only the exact encoding of [Entry.Attest].
func EntryIn(a *ledger.Attest) (e Entry, ok bool) {
	if a.PredicateType != Predicate || json.Unmarshal(a.Predicate, &e) != nil {
		return Entry{}, false
	}
	again := e.Attest(ledger.AuthorID(a.Name))
	return e, e.Size > 0 && again.Subject == a.Subject && bytes.Equal(again.Predicate, a.Predicate)
}
