package registrykeeper

import (
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
)

func TestSizeLimitMeasuresWhatIsUploaded(t *testing.T) {
	t.Parallel()
	a := newAuthor(t)
	sizeLimit := SizeLimit{Ledger: a.ledger, Author: a.id, Bucket: &kv.Mem{}}
	for _, size := range []uint64{10, entriesPerLayer, entriesPerLayer + 10} {
		img, _ := a.push(size, nil, nil)
		var total int64
		for from := uint64(0); from < size; from += entriesPerLayer {
			leaves, _ := a.leaves(from, min(from+entriesPerLayer, size))
			layer, _ := encodeEntries(leaves)
			total += int64(len(a.blobs[layer.Digest]))
		}
		for limit, want := range map[int64]bool{total: true, total - 1: false} {
			if got, err := sizeLimit.isWithin(limit); got != want || err != nil {
				t.Errorf("isWithin(%d) = %t, %v; want %t for %s", limit, got, err, want, img.Manifest)
			}
		}
	}
	if got := sizeLimit.load().Entries; got != entriesPerLayer {
		t.Errorf("%d entries stay measured, want %d", got, entriesPerLayer)
	}
	sizeLimit.Ledger = newAuthor(t).ledger
	if got := sizeLimit.load(); got != (measured{}) {
		t.Errorf("another log has the measurement %+v", got)
	}
}

func TestSpaceIsReserved(t *testing.T) {
	t.Parallel()
	const current, next = "old.example/alice", "new.example/alice"
	a := newAuthor(t)
	a.push(entriesPerLayer+1, nil, nil)
	must := func(st *ledger.Attest, err error) ledger.Statement {
		if err != nil {
			t.Fatal(err)
		}
		return st
	}
	ordinary := &ledger.Transfer{Repo: "app", To: ledger.AuthorIDOf([]byte("bob"))}
	claim := must((&ledger.NameClaim{By: a.id, Name: next}).Attest())
	choice := must((&ledger.KeeperChoice{By: a.id, Name: next}).Attest())
	end := must((&ledger.KeeperChoice{By: a.id, Name: current, End: true}).Attest())
	for _, tt := range []struct {
		name, keeper string
		bytes        int64
		st           ledger.Statement
		fits         bool
	}{
		{"an entry below the limit", current, maxOrdinaryBytes - 4000, ordinary, true},
		{"the entry that would cross it", current, maxOrdinaryBytes - 1000, ordinary, false},
		{"an entry without a registry", "", 2 * maxLogBytes, ordinary, true},
		{"the claim for a move", current, maxOrdinaryBytes, claim, true},
		{"a move", current, maxOrdinaryBytes, choice, true},
		{"a move beyond the limit", current, maxLogBytes, choice, false},
		{"the first registry of a small log", "", 0, choice, true},
		{"the first registry of a full log", "", maxOrdinaryBytes, choice, false},
		{"the end beyond the limit", current, 2 * maxLogBytes, end, true},
	} {
		sizeLimit := SizeLimit{Ledger: a.ledger, Author: a.id, Keeper: tt.keeper, Bucket: &kv.Mem{}}
		if err := sizeLimit.save(measured{Entries: entriesPerLayer, Bytes: tt.bytes}); err != nil {
			t.Fatal(err)
		}
		if err := sizeLimit.Check([]ledger.Statement{tt.st}); (err == nil) != tt.fits {
			t.Errorf("%s: got %v, want it to fit: %t", tt.name, err, tt.fits)
		}
	}
}
