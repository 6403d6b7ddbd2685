package sealing

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

func FuzzParseStatement(f *testing.F) {
	about := digest.FromString("an image")
	of := seal{at: store.EntryAt{Author: "alice"}, attest: &ledger.Attest{Subject: about}}
	f.Add([]byte(`{"author":"alice","subject":[{"digest":{"sha256":"` + about.Encoded() + `"}}]}`))
	f.Add([]byte(`{"author":"bob","subject":[{"digest":{"sha256":"` + about.Encoded() + `"}}]}`))
	f.Add([]byte(`{"author":"alice","subject":[]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := of.parseStatement(b)
		if err == nil && (got.Author != of.at.Author || len(got.Subject) != 1) {
			t.Errorf("parseStatement(%q) = %+v, want one subject and the author alice", b, got)
		}
	})
}
