package seed

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func (d *recordingDHT) StopProvide(key []byte) {
	d.keys = slices.DeleteFunc(d.keys, func(k []byte) bool { return bytes.Equal(k, key) })
}

func TestLogAnnouncements(t *testing.T) {
	t.Parallel()
	l, dht := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{}), &recordingDHT{}
	a := newLogAnnouncer(l.Store, l.Quotas, dht, authortest.DiscardLogger)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	receive := func(by *authortest.Author, p *ledger.Proved) *ledger.Entry {
		e, _, err := p.Verify()
		must(err)
		authortest.ImportLog(t, l.Ledger, by)
		must(errors.Join(l.Store.NoteReleases(e), l.Store.NoteAbout(e)))
		a.onEntries([]*ledger.Entry{e})
		return e
	}
	alice, bob, carol := authortest.NewAuthor(t), authortest.NewAuthor(t), authortest.NewAuthor(t)
	endorse := func(by *authortest.Author, d digest.Digest) {
		said := &ledger.Endorse{Author: alice.ID, Repo: "app", Digest: d}
		p, err := by.Ledger.Append(t.Context(), by.ID, []ledger.Key{by.Key}, said)
		must(err)
		receive(by, p)
	}
	one, two := metainfo.Infohash{1}, metainfo.Infohash{2}
	root := receive(alice, alice.Release(t, "1", one.String())).Release.Image.Digest
	receive(alice, alice.Release(t, "2", two.String()))
	type authors = []*authortest.Author
	for _, step := range []struct {
		name string
		do   func()
		want authors
	}{
		{"a log without an image", func() {}, nil},
		{"an image", func() { a.addImage(one); l.Quotas.Touch(alice.ID, true) }, authors{alice}},
		{"a second image", func() { a.addImage(two) }, authors{alice}},
		{"a stored endorsement", func() { endorse(bob, root) }, authors{alice}},
		{"a stored second release", func() { receive(carol, carol.Release(t, "1", one.String())) }, authors{alice}},
		{"that release is fetched", func() { l.Quotas.Touch(carol.ID, true) }, authors{alice, carol}},
		{"one image is left", func() { a.removeImage(one) }, authors{alice}},
		{"none is left", func() { a.removeImage(two) }, nil},
	} {
		step.do()
		stored, _ := a.authorsOf(one.String())
		if got := a.currentAuthors(one.String()); !slices.Equal(got, stored) {
			t.Fatalf("%s: the authors before the update are %q, want %q", step.name, got, stored)
		}
		a.update(t.Context())
		var want [][]byte
		for _, author := range step.want {
			want = append(want, peers.LogHolderKey(author.ID))
		}
		if !slices.EqualFunc(dht.keys, want, bytes.Equal) {
			t.Fatalf("%s: announced %q, want %q", step.name, dht.keys, want)
		}
	}
}
