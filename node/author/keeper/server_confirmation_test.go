package keeper

import (
	"context"
	"crypto/rand"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/keeperstate"
)

func TestWhoConfirmsAShortenedLog(t *testing.T) {
	key, _ := ledger.GenerateKey(rand.Reader)
	l := ledger.New(ledger.NewMem(), "test")
	author, err := l.Incept(t.Context(), ledger.Inception{Network: "test", Keys: []ledger.PublicKey{key.Public()}, Threshold: 1}, key)
	if err != nil {
		t.Fatal(err)
	}
	head, _ := l.Head(author)
	first := Head{head.Size, head.Root}
	for name, c := range map[string]struct {
		hello      hello
		keeperSize uint64
		want       bool
	}{
		"a job":                         {hello{Head: first}, 1, false},
		"the sole signer":               {hello{Head: first, IsSole: true}, 1, true},
		"a sole signer that is behind":  {hello{Head: first, IsSole: true}, 2, false},
		"the user":                      {hello{Head: first, NobodyElse: true}, 2, true},
		"a user whose entries it lacks": {hello{Head: Head{Size: 2}, NobodyElse: true}, 1, false},
	} {
		state := keeperstate.In(t.TempDir())
		server := NewServer(ServerDeps{State: state, Ledger: l, Rules: followed{author: author}}, nil)
		c.hello.Author = author
		if err := errors.Join(state.MarkShortened(), server.recordHello(c.hello, c.keeperSize)); err != nil {
			t.Fatal(err)
		}
		if got := len(server.Unconfirmed()) == 0; got != c.want {
			t.Fatalf("%s: confirmed is %v", name, got)
		}
		if c.want {
			continue
		}
		s := &serverSession{server: server, deps: &server.deps, key: key.Public(), endTurn: func() {}}
		s.uploads.Author = author
		for _, q := range []request{{Offer: &Offer{}}, {Lease: &struct{}{}}, {Append: &Batch{Leaves: [][]byte{nil}}}} {
			if _, err := s.answer(t.Context(), q); err == nil || errorResponse(err).err().Error() != errUnconfirmed.Error() {
				t.Errorf("%s, then %+v: got %v", name, q, err)
			}
		}
	}
}

type silentPeers struct{ Logs }

func (silentPeers) StoredBytes(ledger.AuthorID) int64 { return 0 }

func (silentPeers) SeekNewest(ctx context.Context, _ ledger.AuthorID) { <-ctx.Done() }

func TestFirstLeaseWaitsForABoundedSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		state, began := keeperstate.In(t.TempDir()), time.Now()
		if err := state.MarkKeeper(); err != nil {
			t.Fatal(err)
		}
		s := NewServer(ServerDeps{State: state, Logs: silentPeers{}, Rules: followed{author: "alice"}}, nil)
		go s.Run(t.Context())
		if err := s.awaitWritable(t.Context(), "alice"); err != nil || time.Since(began) != joinDelay+searchTimeout {
			t.Errorf("got %v after %v", err, time.Since(began))
		}
	})
}
