// Package authortest provides stores and authors with signed logs, for the unit tests of services.
package authortest

import (
	"context"
	"crypto/rand"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

// Author is a test publisher with its own in-memory log.
type Author struct {
	Ledger *ledger.Ledger
	ID     ledger.AuthorID
	Key    ledger.Key
}

// NewAuthor returns an Author with a new key and a new log.
func NewAuthor(t testing.TB) *Author {
	t.Helper()
	key, err := ledger.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	a := &Author{Ledger: ledger.New(ledger.NewMem(), "public"), Key: key}
	a.ID, err = a.Ledger.Incept(context.Background(), ledger.Inception{
		Network: "public", Keys: []ledger.PublicKey{key.Public()}, Threshold: 1,
	}, key)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// Release signs a release of app:TAG.
func (a *Author) Release(t testing.TB, tag, infohash string) *ledger.Proved {
	t.Helper()
	p, err := ledgertest.AppendRelease(context.Background(), a.Ledger, a.ID, a.Key, ledger.Release{
		Repo: "app", Tag: tag, Infohash: infohash, Size: 1000, Layers: 1, Created: time.Unix(1_700_000_000, 0),
		Image:    ledger.Descriptor{MediaType: "application/vnd.oci.image.manifest.v1+json", Digest: digest.FromString("root"), Size: 100},
		Torrents: ledger.Descriptor{MediaType: "application/vnd.dockchain.torrents.v1+json", Digest: digest.FromString("map"), Size: 100},
	}.Fit())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// FakeInfohash is a well-formed infohash that belongs to no torrent.
const FakeInfohash = "92d8a68ae0b4a6aa668f9c6addb2b69240fea1e3"
