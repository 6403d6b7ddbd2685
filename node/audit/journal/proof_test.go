package journal

import (
	"bytes"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/note"
)

// proving is a journal of a real author, with a proof of an entry that a witness cosigned.
func proving(t testing.TB) (j *Journal, author *ledger.Proved, proof []byte) {
	t.Helper()
	l := ledger.New(ledger.NewMem(), "test")
	id := ledgertest.Author(t, l, ledgertest.Key(1))
	author, err := l.Prove(t.Context(), id, 0)
	if err != nil {
		t.Fatal(err)
	}
	cfg := testConfig(t)
	cfg.Origin = ledger.Origin("test", id)
	j = open(t, cfg)
	add(t, j, 0, 700)
	signed, _, err := j.Head()
	if err != nil {
		t.Fatal(err)
	}
	n, err := note.Parse(signed)
	if err != nil {
		t.Fatal(err)
	}
	w := note.Key{Name: "w.example", Alg: note.CosignatureV1, Public: ledgertest.Key(2).Public()}
	sig, err := note.Cosign(w, n.Text, start.Unix(), ledgertest.Key(2).Sign)
	if err != nil {
		t.Fatal(err)
	}
	if err := j.Note(w, signed, sig); err != nil {
		t.Fatal(err)
	}
	if proof, err = j.Prove(300, author); err != nil {
		t.Fatal(err)
	}
	return j, author, proof
}

// A proof is self-contained, reveals no other entries, and fails if any bit changes.
func TestProof(t *testing.T) {
	t.Parallel()
	j, author, proof := proving(t)
	got, err := CheckProof(proof)
	if err != nil || got.Event.ID != event(300).ID || got.Number != 300 || got.Size != 700 || got.Journal != j.Number() || len(got.Witnesses) != 1 {
		t.Fatalf("%+v, %v", got, err)
	}
	for _, n := range []int{299, 301} {
		if bytes.Contains(proof, []byte(event(n).ID)) {
			t.Errorf("it tells of entry %d", n)
		}
	}
	for i := 0; i < len(proof); i += 11 {
		bad := bytes.Clone(proof)
		bad[i] ^= 1
		other, err := CheckProof(bad)
		if len(other.Witnesses) == 0 { // whoever passes a proof on can leave them out
			other.Witnesses = got.Witnesses
		}
		if err == nil && !cmp.Equal(other, got) {
			t.Errorf("byte %d changed: %+v", i, other)
		}
	}
	if _, err := j.Prove(700, author); !errors.Is(err, ErrNoEntry) {
		t.Errorf("of no entry: %v", err)
	}
	add(t, j, 700, 800)
	if proof, err = j.Prove(750, author); err != nil {
		t.Fatal(err)
	}
	if got, err := CheckProof(proof); err != nil || got.Size != 800 || len(got.Witnesses) != 0 {
		t.Errorf("not cosigned yet: %+v, %v", got, err)
	}
}

func FuzzCheckProof(f *testing.F) {
	_, _, proof := proving(f)
	f.Add(proof)
	f.Add([]byte("c2sp.org/tlog-proof@v1\nextra e30=\nindex 0\n\nx\n1\nCsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I=\n\n— x AAAAAAAA\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, err := CheckProof(b); err == nil && p.Number >= p.Size {
			t.Errorf("entry %d of %d", p.Number, p.Size)
		}
	})
}
