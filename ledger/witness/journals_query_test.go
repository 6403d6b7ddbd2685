package witness_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/ledger/witness/witnesstest"
)

// A witness lists an author's journals only for that author.
func TestJournalsQuery(t *testing.T) {
	t.Parallel()
	j, l, author := journalOf(t, 9)
	log := ledger.Origin("test", author)
	store := witnesstest.NewMem()
	w := newWitnessWith(t, witness.Config{Store: store, Logs: witness.BoundJournals(witness.Authors(l), store)})
	client := witness.NewClient(w.Key(), direct{w})
	ask := func(log string, to note.Key, at time.Time, key ledger.Key) ([]witness.KnownJournal, error) {
		q, err := witness.AskJournals(log, to, at, key)
		if err != nil {
			t.Fatal(err)
		}
		return client.Journals(t.Context(), q)
	}
	if got, err := ask(log, w.Key(), start, j.key); err != nil || len(got) != 0 {
		t.Errorf("before there is one: %v, %v", got, err)
	}
	var want []witness.KnownJournal
	for i, size := range []int64{3, 9} {
		j.origin = witness.JournalOrigin(log, uint64(7+i))
		mustCosign(t, w, j.request(t, 0, size))
		want = append(want, witness.KnownJournal{Number: uint64(7 + i), Size: uint64(size), Time: start.UTC()})
	}
	got, err := ask(log, w.Key(), start.Add(50*time.Minute), j.key)
	if d := cmp.Diff(want, got); err != nil || d != "" {
		t.Errorf("%v, -want +got\n%s", err, d)
	}
	other := w.Key()
	other.Name = "other.example"
	for name, c := range map[string]struct {
		log  string
		to   note.Key
		at   time.Time
		key  ledger.Key
		want error
	}{
		"another key":       {log, w.Key(), start, ledgertest.Key(3), witness.ErrUntrusted},
		"said to another":   {log, other, start, j.key, witness.ErrUntrusted},
		"said long ago":     {log, w.Key(), start.Add(-2 * time.Hour), j.key, witness.ErrUntrusted},
		"an unknown author": {"test/l/bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy", w.Key(), start, j.key, witness.ErrUnknownLog},
		"another network":   {"other/l/" + string(author), w.Key(), start, j.key, witness.ErrUntrusted},
	} {
		if got, err := ask(c.log, c.to, c.at, c.key); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
	if all, err := store.Records(t.Context(), "", 10); err != nil || len(all) != 2 {
		t.Errorf("questions left something: %d records, %v", len(all), err)
	}
	q, err := witness.AskJournals(log, w.Key(), start, j.key)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.AddCheckpoint(t.Context(), witness.Request{Checkpoint: q}); !errors.Is(err, witness.ErrUnknownLog) {
		t.Errorf("a question is cosigned: %v", err)
	}
}

// Other responses are never mistaken for a list of journals.
func TestOtherAnswersToJournals(t *testing.T) {
	t.Parallel()
	key := note.Key{Name: "w", Alg: note.CosignatureV1, Public: ledgertest.Key(2).Public()}
	const right = "text/x.dockchain.journals"
	many := ""
	for n := range 65 {
		many += fmt.Sprintf("%d 1 1\n", n+1)
	}
	for name, c := range map[string]struct {
		answer witness.Answer
		want   error
	}{
		"an older release": {witness.Answer{Status: 404, Type: "text/plain"}, witness.ErrUnknownLog},
		"a cosignature":    {witness.Answer{Status: 200, Type: "text/plain"}, witness.ErrBadAnswer},
		"a size":           {witness.Answer{Status: 409, Type: "text/x.tlog.size", Body: []byte("0\n")}, witness.ErrBadAnswer},
		"no number":        {witness.Answer{Status: 200, Type: right, Body: []byte("0 1 1\n")}, witness.ErrBadAnswer},
		"no end":           {witness.Answer{Status: 200, Type: right, Body: []byte("1 1 1")}, witness.ErrBadAnswer},
		"twice":            {witness.Answer{Status: 200, Type: right, Body: []byte("1 1 1\n1 2 1\n")}, witness.ErrBadAnswer},
		"too many":         {witness.Answer{Status: 200, Type: right, Body: []byte(many)}, witness.ErrBadAnswer},
	} {
		got, err := witness.NewClient(key, &scripted{answers: []witness.Answer{c.answer}}).Journals(t.Context(), nil)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

func FuzzParseKnownJournals(f *testing.F) {
	f.Add([]byte("5577006791947779410 4711 1795190399\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		list, err := witness.ParseKnownJournals(b)
		text := ""
		for _, k := range list {
			text += fmt.Sprintf("%d %d %d\n", k.Number, k.Size, k.Time.Unix())
		}
		if err == nil && text != string(b) {
			t.Errorf("%q is read as %q", b, text)
		}
	})
}
