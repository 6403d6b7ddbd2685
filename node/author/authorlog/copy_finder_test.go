package authorlog

import (
	"context"
	"crypto/rand"
	"testing"
	"testing/synctest"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// copyNetwork delivers every request to one other CopyFinder, unless err is set.
type copyNetwork struct {
	peers.Network
	id    peer.ID
	other *CopyFinder
	err   error
}

func (n *copyNetwork) ID() peer.ID                 { return n.id }
func (n *copyNetwork) Connected() []peer.ID        { return nil }
func (n *copyNetwork) PeerInfos() []peers.PeerInfo { return nil }

func (n *copyNetwork) FindProviders(context.Context, []byte, int) <-chan peer.AddrInfo {
	none := make(chan peer.AddrInfo)
	close(none)
	return none
}

func (n *copyNetwork) Request(ctx context.Context, _ peer.ID, _ string, req []byte) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if n.err != nil {
		return nil, n.err
	}
	return n.other.HandleCopy(ctx, n.id, req)
}

// A known copy is forgotten if it is unreachable or has other keys, but not if it is busy or the query is canceled.
func TestCopyFinderForgets(t *testing.T) {
	t.Parallel()
	key, err := ledger.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name       string
		err        error
		canceled   bool
		wantCopies int
	}{
		{name: "running", wantCopies: 1},
		{name: "busy", err: peers.ErrBusy, wantCopies: 1},
		{name: "canceled", canceled: true, wantCopies: 1},
		{name: "other keys", err: api.ErrNotFound},
		{name: "unreachable", err: context.DeadlineExceeded},
	} {
		t.Run(test.name, func(t *testing.T) {
			other := NewCopyFinder(CopyFinderDeps{Net: &copyNetwork{id: "other"}}, authortest.DiscardLogger)
			other.SetKey(key, true)
			net := &copyNetwork{id: "me", other: other}
			f := NewCopyFinder(CopyFinderDeps{Net: net, Copies: offline.Network{}}, authortest.DiscardLogger)
			f.SetKey(key, true)
			if f.Query(t.Context(), "other"); len(f.Copies()) != 1 {
				t.Fatalf("found %+v, want one copy", f.Copies())
			}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if test.canceled {
				cancel()
			}
			net.err = test.err
			if got := f.SeekCopies(ctx); len(got) != test.wantCopies {
				t.Errorf("found %+v, want %d copies", got, test.wantCopies)
			}
		})
	}
}

// hiddenCopy is a node with the same peer ID that only a search reveals.
type hiddenCopy struct{ found []api.Copy }

func (c *hiddenCopy) Copies() []api.Copy { return c.found }

func (c *hiddenCopy) SeekCopies(context.Context) []api.Copy {
	c.found = []api.Copy{{Signs: true}}
	return c.found
}

// A copy with the same peer ID that earlier searches missed is found once it appends to the log.
func TestCopyFinderSearchesAfterRemoteAppend(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		deps := CopyFinderDeps{Me: &identity.Author{}, Net: &copyNetwork{id: "me"}, Copies: &hiddenCopy{}}
		f := NewCopyFinder(deps, authortest.DiscardLogger)
		go f.Run(t.Context())
		f.OnRemoteAppend()
		synctest.Wait()
		if got := f.Copies(); len(got) != 1 {
			t.Errorf("found %+v, want one copy", got)
		}
	})
}
