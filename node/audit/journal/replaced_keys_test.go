package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/witness"
)

// rotatedLog returns a proof of the last entry for each size of a log. Entry n changes from test key n to key n+1.
func rotatedLog(t *testing.T, network string) (proofs []*ledger.Proved) {
	t.Helper()
	keys := func(n uint64) ledger.KeySet {
		return ledger.KeySet{
			Keys: []ledger.PublicKey{ledgertest.Key(n).Public()}, Threshold: 1,
			Next: []string{ledgertest.Key(n + 1).Public().Fingerprint()}, NextThreshold: 1,
		}
	}
	l := ledger.New(ledger.NewMem(), network)
	in := ledger.Inception{Network: network, Keys: keys(1).Keys, Threshold: 1, Next: keys(1).Next, NextThreshold: 1}
	id, err := l.Incept(t.Context(), in, ledgertest.Key(1))
	for n := range uint64(3) {
		p, proveErr := l.Prove(t.Context(), id, n)
		_, rotateErr := l.Rotate(t.Context(), id, []ledger.Key{ledgertest.Key(n + 2)}, keys(n+2))
		if err := errors.Join(err, proveErr, rotateErr); err != nil {
			t.Fatal(err)
		}
		proofs = append(proofs, p)
	}
	return proofs
}

// signedCopy returns a copy of three entries of author's journal, with a checkpoint by the numbered test key.
func signedCopy(t *testing.T, author ledger.AuthorID, key uint64) (*Copy, []byte) {
	t.Helper()
	cfg := testConfig(t)
	cfg.Origin = ledger.Origin("test", author)
	cfg.Signer = func() (ledger.Key, error) { return ledgertest.Key(key), nil }
	j := open(t, cfg)
	add(t, j, 0, 3)
	c := openCopy(t, t.TempDir(), j.Number(), Limits{})
	signed, _, err := j.Head()
	if err := errors.Join(err, send(t, j, c, 1<<20)); err != nil {
		t.Fatal(err)
	}
	return c, signed
}

func TestProofWithReplacedKeys(t *testing.T) {
	t.Parallel()
	log := rotatedLog(t, "test")
	for i, tt := range []struct {
		key, replacedBy uint64
		saved           *ledger.Proved
		byNewestKeys    bool // whether the check of release 1d45a4f accepts the proof
	}{
		{key: 1, replacedBy: 1},
		{key: 1, replacedBy: 1, saved: log[0], byNewestKeys: true},
		{key: 2, replacedBy: 2},
		{key: 2, replacedBy: 2, saved: log[0]},
		{key: 3, saved: log[0], byNewestKeys: true},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			c, signed := signedCopy(t, log[0].Author(), tt.key)
			if tt.saved != nil {
				if err := c.SaveAuthor(tt.saved); err != nil {
					t.Fatal(err)
				}
			}
			proof, err := c.ProveStretch(t.Context(), start, event(3).At, log[2], signed)
			got, checkErr := CheckStretch(proof, nil)
			var s rangeProof
			if err := errors.Join(err, checkErr, json.Unmarshal(proof, &s)); err != nil {
				t.Fatal(err)
			}
			if len(got[0].Entries) != 3 || got[0].KeysReplacedBy != tt.replacedBy {
				t.Errorf("got %+v, want 3 entries and keys replaced by entry %d", got[0], tt.replacedBy)
			}
			author, err := ledger.DecodeProved(s.Author)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := witness.VerifyJournal(author, signed); (err == nil) != tt.byNewestKeys {
				t.Errorf("checking with the newest keys: %v", err)
			}
		})
	}
}

func TestProofNeedsTheAuthorsKeys(t *testing.T) {
	t.Parallel()
	log, other := rotatedLog(t, "test"), rotatedLog(t, "other")
	_, byNextKey := signedCopy(t, log[0].Author(), 4)
	_, signed := signedCopy(t, log[0].Author(), 1)
	if _, err := verifyCheckpoint(log[2], byNextKey); err == nil {
		t.Error("accepted a key that never was a signing key")
	}
	unproved := *log[2]
	unproved.Proof = nil
	for name, author := range map[string]*ledger.Proved{"another author": other[2], "a bad proof": &unproved} {
		if _, err := verifyCheckpoint(author, signed); err == nil {
			t.Errorf("accepted the keys of %s", name)
		}
		s := rangeProof{Checkpoint: string(signed), AuthorLater: author.Encode()}
		if _, err := s.keysReplacedBy(log[0]); err == nil {
			t.Errorf("accepted the key change of %s", name)
		}
	}
}
