package documents

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

var anImage = digest.FromString("an image")

type testDocuments struct {
	*Service
	ledger *ledger.Ledger
}

func newTestDocuments(t testing.TB) testDocuments {
	t.Helper()
	l := seedtest.OpenLogs(t)
	seeder := seedtest.NewSeeder(t, l)
	return testDocuments{NewService(Deps{
		Me:        l.Me,
		Store:     l.Store,
		Blobs:     l.Blobs,
		Peers:     l.Peers,
		Net:       offline.Network{},
		Validator: l.Validator,
		Catalog:   l.Catalog,
		Inventory: seeder.Inventory,
		Content:   seeder.Content,
		Gates:     seeder.Gates,
	}, authortest.DiscardLogger), l.Ledger}
}

func (r testDocuments) say(t testing.TB, st ledger.Statement) {
	t.Helper()
	p, err := r.ledger.Append(t.Context(), r.deps.Me.ID, []ledger.Key{r.deps.Me.Key}, st)
	if err != nil {
		t.Fatal(err)
	}
	e, _, err := p.Verify()
	if err != nil {
		t.Fatal(err)
	}
	if err := r.deps.Store.NoteAbout(e); err != nil {
		t.Fatal(err)
	}
}

// Service.Of finds the latest unrevoked README, despite other log entries about the image.
func TestLatestReadme(t *testing.T) {
	t.Parallel()
	x := newTestDocuments(t)
	is := func(want string) {
		t.Helper()
		s, err := x.Of(ReadmeKind, x.deps.Me.ID, anImage)
		if err != nil || (s == nil) != (want == "") || s != nil && s.Document.Digest != digest.FromString(want) {
			t.Fatalf("the README is %+v (%v), want %q", s, err, want)
		}
	}
	is("")
	x.say(t, ledgertest.NewReadme(anImage, "app:1", []byte("one")))
	x.say(t, ledgertest.NewReadme(digest.FromString("another"), "app:2", []byte("of another")))
	is("one")
	x.say(t, ledgertest.NewReadme(anImage, "app:1", []byte("two")))
	for range 20 {
		x.say(t, &ledger.Attest{Name: "app:1", Subject: anImage, PredicateType: "https://example.test/scan/v1", Predicate: []byte("{}")})
	}
	is("two")
	x.say(t, &ledger.Revoke{Digest: anImage, LastValid: 1})
	is("one")
	x.say(t, &ledger.Revoke{Digest: anImage, LastValid: 0})
	is("")
	if s, err := x.Of(ReadmeKind, authortest.NewAuthor(t).ID, anImage); s != nil || err != nil {
		t.Errorf("somebody who said nothing says %+v (%v)", s, err)
	}
}

func TestValidateReadme(t *testing.T) {
	t.Parallel()
	for text, ok := range map[string]bool{
		"# App\n": true, strings.Repeat("a", ledger.MaxReadme): true, strings.Repeat("a", ledger.MaxReadme+1): false, "": false, " \n\t": false, "a\x00": false, "\xff": false,
	} {
		if err := ValidateReadme(text); (err == nil) != ok {
			t.Errorf("%.20q: %v", text, err)
		}
	}
}

// A README is kept as long as its image, and its record is deleted once the blob is gone.
func TestReferencedDocuments(t *testing.T) {
	t.Parallel()
	x := newTestDocuments(t)
	said := Signed{Kind: ReadmeKind, Author: x.deps.Me.ID, Image: anImage, Document: *ledgertest.NewReadme(anImage, "app:1", []byte("text")).Content}
	if err := x.save(t.Context(), said, []byte("text")); err != nil {
		t.Fatal(err)
	}
	needs := func(kept bool) []digest.Digest {
		all, err := x.Referenced(func(image digest.Digest) bool { return kept && image == anImage })
		if err != nil {
			t.Fatal(err)
		}
		return all[anImage]
	}
	if got := needs(true); !slices.Equal(got, []digest.Digest{said.Document.Digest}) {
		t.Errorf("the image needs %v", got)
	}
	if got := needs(false); got != nil {
		t.Errorf("an image that is not here needs %v", got)
	}
	if b, err := x.load(ReadmeKind, said.Author, anImage, said.Document.Digest); string(b) != "text" || err != nil {
		t.Errorf("it is forgotten before it is gone: %q (%v)", b, err)
	}
	if err := x.deps.Blobs.Delete(said.Document.Digest); err != nil {
		t.Fatal(err)
	}
	if needs(false); needs(true) != nil {
		t.Error("what is gone is not forgotten")
	}
}

// HandleDocument serves READMEs, and no other local blob.
func FuzzAnswer(f *testing.F) {
	x := newTestDocuments(f)
	document := *ledgertest.NewReadme(anImage, "app:1", []byte("text")).Content
	if err := x.save(f.Context(), Signed{Kind: ReadmeKind, Author: x.deps.Me.ID, Image: anImage, Document: document}, []byte("text")); err != nil {
		f.Fatal(err)
	}
	private, err := x.deps.Content.PutBytes(f.Context(), []byte("private"))
	if err != nil {
		f.Fatal(err)
	}
	good := request{Image: anImage, Author: string(x.deps.Me.ID), Digest: document.Digest}
	f.Add(peers.Encode(good))
	f.Add(peers.Encode(request{Image: anImage, Author: string(x.deps.Me.ID), Digest: private}))
	f.Add([]byte(`{"image":"sha256:../../x","author":"","digest":""}`))
	f.Fuzz(func(t *testing.T, req []byte) {
		b, err := x.HandleDocument(t.Context(), "", req)
		if asked := string(req) == string(peers.Encode(good)); asked != (err == nil) || asked && string(b) != "text" {
			t.Errorf("%q is answered with %q (%v)", req, b, err)
		}
		if err != nil && !api.IsNotFound(err) && !strings.Contains(err.Error(), api.ErrMalformed.Error()) {
			t.Errorf("%q: %v", req, err)
		}
	})
}

// Older versions garbage-collect README blobs. The author's own README is restored from its backup, even if an older
// version stored it.
func TestOwnReadmeIsRestored(t *testing.T) {
	t.Parallel()
	x := newTestDocuments(t)
	const text = "# App\n"
	st := ledgertest.NewReadme(anImage, "app:1", []byte(text))
	s := Signed{Kind: ReadmeKind, Author: x.deps.Me.ID, Image: anImage, Document: *st.Content}
	if err := x.save(t.Context(), s, []byte(text)); err != nil {
		t.Fatal(err)
	}
	read := func(when string) {
		t.Helper()
		if b, err := x.load(ReadmeKind, s.Author, s.Image, s.Document.Digest); err != nil || string(b) != text {
			t.Errorf("%s: %q, %v", when, b, err)
		}
	}
	remove := func() {
		t.Helper()
		if err := os.Remove(x.deps.Blobs.Path(s.Document.Digest)); err != nil {
			t.Fatal(err)
		}
	}
	remove()
	read("without its file")
	if err := x.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Delete(ReadmeKind.backupKey(anImage)) }); err != nil {
		t.Fatal(err)
	}
	if _, err := x.Referenced(func(digest.Digest) bool { return true }); err != nil {
		t.Fatal(err)
	}
	remove()
	read("of an earlier release")
}
