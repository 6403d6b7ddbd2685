package keeper

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

func TestLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := leases{turns: map[ledger.AuthorID]chan struct{}{}}, time.Now()
		take := func(author ledger.AuthorID, want time.Duration) func() {
			t.Helper()
			release, err := l.take(t.Context(), author)
			if got := time.Since(began); got != want || err != nil {
				t.Errorf("got the lease after %v, want %v: %v", got, want, err)
			}
			return release
		}
		take("alice", 0)()
		frozen := take("alice", 0)
		take("bob", 0)
		take("alice", leaseTTL)
		frozen() // must not end its successor's turn
		take("alice", 2*leaseTTL)
	})
}

func TestClaims(t *testing.T) {
	for name, c := range map[string]struct {
		author     ledger.AuthorID
		size, rate int
		want       time.Duration
	}{
		"arriving":       {"alice", minClaimed, claimQuantum / 5, time.Minute},
		"frozen":         {"alice", minClaimed, 0, claimTTL},
		"crawling":       {"alice", minClaimed, claimQuantum / 20, claimTTL},
		"small":          {"alice", 2, claimQuantum, 0},
		"another author": {"bob", minClaimed, claimQuantum, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			all, began := &claims{byBlob: map[authorBlob]*claim{}}, time.Now()
			first, second := &claimant{claims: all, author: "alice"}, &claimant{claims: all, author: c.author}
			wants := []blobs.Want{{Digest: "base", Size: int64(c.size)}}
			first.take(t.Context(), wants)
			var uploading sync.WaitGroup
			uploading.Go(func() {
				for range 60 {
					time.Sleep(time.Second)
					_, _ = first.Write(make([]byte, c.rate))
				}
				first.release(wants...)
			})
			for ok := false; !ok; {
				ok = second.take(t.Context(), wants)
			}
			waited := time.Since(began)
			uploading.Wait()
			if second.release(wants...); waited != c.want || len(all.byBlob) > 0 {
				t.Errorf("%s: waited %v, want %v; %d claims are left", name, waited, c.want, len(all.byBlob))
			}
		})
	}
}

type followed struct {
	Rules
	Limiter
	peers.Network
	author ledger.AuthorID
}

func (f followed) FollowedAuthors() []ledger.AuthorID { return []ledger.AuthorID{f.author} }
func (followed) Paused() bool                         { return false }
func (followed) ID() peer.ID                          { return "keeper" }

func TestHello(t *testing.T) {
	key, _ := ledger.GenerateKey(rand.Reader)
	other, _ := ledger.GenerateKey(rand.Reader)
	l := ledger.New(ledger.NewMem(), "test")
	author, err := l.Incept(t.Context(), ledger.Inception{Network: "test", Keys: []ledger.PublicKey{key.Public()}, Threshold: 1}, key)
	if err != nil {
		t.Fatal(err)
	}
	head, _ := l.Head(author)
	fake := followed{author: author}
	deps := &ServerDeps{Logs: silentPeers{}, Net: fake, Rules: fake, Limiter: fake, Ledger: l, Hints: func() (_, _ []string) { return }}
	for name, c := range map[string]struct {
		shown, signs ledger.Key
		from, to     peer.ID
		want         error
	}{
		"the author":         {key, key, "job", "keeper", nil},
		"a stranger":         {other, other, "job", "keeper", api.ErrNotFollowed},
		"only a public key":  {key, other, "job", "keeper", api.ErrNotFollowed},
		"replayed":           {key, key, "laptop", "keeper", api.ErrNotFollowed},
		"for another keeper": {key, key, "job", "another", api.ErrNotFollowed},
	} {
		public := c.shown.Public()
		signature, _ := signHello(c.signs, helloText(author, c.from, c.to))
		s := &serverSession{server: NewServer(*deps, nil), deps: deps, from: "job"}
		h := hello{Author: author, Key: public[:], Signature: signature, Head: Head{head.Size, head.Root}}
		_, err := s.answer(t.Context(), request{Hello: &h})
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		for _, q := range []request{{Lease: &struct{}{}}, {Offer: &Offer{}}, {Append: &Batch{}}, {Prove: []byte("{}")}} {
			if c.want == nil {
				break
			}
			if _, err := s.answer(t.Context(), q); !errors.Is(err, c.want) {
				t.Errorf("%s, then %+v: got %v", name, q, err)
			}
		}
	}
}

func TestRefusalsKeepTheirIdentity(t *testing.T) {
	for _, r := range refusals {
		sent := fmt.Errorf("%w: why", r.err)
		if got := errorResponse(sent).err(); !errors.Is(got, r.err) || got.Error() != sent.Error() {
			t.Errorf("got %v, want %v", got, sent)
		}
	}
}

func TestErrorsHaveHints(t *testing.T) {
	all := []error{api.ErrKeeperAbsent, api.ErrUnanswered, api.ErrKeeperChanged, api.ErrOriginalRuns}
	for _, r := range refusals {
		all = append(all, r.err)
	}
	for _, err := range all {
		if p, _ := api.Lookup(err); p.Hint == "" && err != ErrMoved {
			t.Errorf("%v has no hint", err)
		}
	}
}

func FuzzReceive(f *testing.F) {
	f.Add("\n\n" + `{"code":"full","text":"\u001b[2J"}` + "\n")
	f.Add(`{"hello":{"key":"AA==","head":{"size":1,"root":"x"}},"append":{"leaves":[""]}}` + "\n")
	f.Add(`{"text":"` + strings.Repeat("a", 5000) + `"}`)
	f.Fuzz(func(t *testing.T, text string) {
		var res response
		_ = receive(bufio.NewReader(strings.NewReader(text)), maxHello, new(request))
		_ = receive(bufio.NewReader(strings.NewReader(text)), maxHello, &res)
		if len(res.Text) > 3*maxHello || strings.ContainsFunc(fmt.Sprint(res.err()), unicode.IsControl) {
			t.Errorf("got %+v", res)
		}
	})
}
