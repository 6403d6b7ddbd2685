package dated

import (
	"bytes"
	"encoding/json"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// Predicate is the type of the attestation that has a stamp.
const Predicate = "https://github.com/dockchains/dockchain/dated/v1"

// Subject is what all stamps in an author's log are about.
func Subject(author ledger.AuthorID) digest.Digest {
	return digest.FromString(Predicate + "\n" + string(author))
}

// Entry is a stamp in the log that it dates.
type Entry struct {
	Size  uint64 `json:"size"`  // of the checkpoint
	Stamp []byte `json:"stamp"` // encoded
	// Certificates is the entry whose stamp has those of this one; 0: it has them itself.
	Certificates uint64 `json:"certificates,omitempty"`
}

// Attest is the statement for an author's log.
func (e Entry) Attest(author ledger.AuthorID) *ledger.Attest {
	b, _ := json.Marshal(e) // numbers and bytes always encode
	return &ledger.Attest{Name: string(author), Subject: Subject(author), PredicateType: Predicate, Predicate: b}
}

// EntryIn reads what Attest wrote, and nothing that can be read in another way.
func EntryIn(a *ledger.Attest) (e Entry, ok bool) {
	if a.PredicateType != Predicate || json.Unmarshal(a.Predicate, &e) != nil {
		return Entry{}, false
	}
	again := e.Attest(ledger.AuthorID(a.Name))
	return e, e.Size > 0 && again.Subject == a.Subject && bytes.Equal(again.Predicate, a.Predicate)
}
