package fetch

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"testing"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// scriptedNet answers requests for info dicts, and nothing else.
type scriptedNet struct {
	peers.Network
	info  map[peer.ID]func(ctx context.Context) ([]byte, error)
	asked chan peer.ID
}

func (*scriptedNet) IsOnline() bool { return true }

func (n *scriptedNet) ID() peer.ID { return "self" }

func (n *scriptedNet) Request(ctx context.Context, to peer.ID, op string, _ []byte) ([]byte, error) {
	if op != peers.OpInfo {
		return nil, errors.New("unexpected " + op)
	}
	n.asked <- to
	return n.info[to](ctx)
}

func newPeer(t *testing.T) peer.ID {
	t.Helper()
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	id, err := peer.IDFromPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// fetchInfo asks each holder once, until one sends an info dictionary that matches the infohash and the image.
func TestFetchInfo(t *testing.T) {
	t.Parallel()
	const size = 300 << 10
	image := func(name string) (info []byte, ih metainfo.Infohash) {
		info, ih, err := metainfo.BuildImage(t.Context(), name, []metainfo.Source{{Path: []string{"blob"}, Size: size, Data: make([]byte, size)}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return info, ih
	}
	info, ih := image("image")
	other, otherIH := image("other")
	unread := []metainfo.Source{{Path: []string{"blob"}, Size: size, Open: func() (io.ReaderAt, io.Closer, error) {
		return nil, nil, io.ErrUnexpectedEOF
	}}}
	answer := func(b []byte, err error) func(context.Context) ([]byte, error) {
		return func(context.Context) ([]byte, error) { return b, err }
	}
	liar, absent, good := newPeer(t), newPeer(t), newPeer(t)
	for name, c := range map[string]struct {
		ih      metainfo.Infohash
		holders map[peer.ID]func(context.Context) ([]byte, error)
		learned bool
		blamed  bool
	}{
		"the last one has it": {ih, map[peer.ID]func(context.Context) ([]byte, error){
			liar: answer(other, nil), absent: answer(nil, api.ErrNotFound), good: answer(info, nil),
		}, true, true},
		"garbage":          {ih, map[peer.ID]func(context.Context) ([]byte, error){liar: answer([]byte("x"), nil)}, false, true},
		"nobody has it":    {ih, map[peer.ID]func(context.Context) ([]byte, error){absent: answer(nil, api.ErrNotFound)}, false, false},
		"of another image": {otherIH, map[peer.ID]func(context.Context) ([]byte, error){good: answer(other, nil)}, false, false},
		"hangs until the end": {ih, map[peer.ID]func(context.Context) ([]byte, error){absent: func(ctx context.Context) ([]byte, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			torrent, err := metainfo.NewImageHasher("image", unread)
			if err != nil {
				t.Fatal(err)
			}
			net := &scriptedNet{info: c.holders, asked: make(chan peer.ID, 10)}
			on := peers.Deps{Net: net, Reputation: reputation.New(reputation.Config{})}
			x := &Fetcher{deps: FetcherDeps{Net: net, Reputation: on.Reputation, Peers: peers.New(on, authortest.DiscardLogger)}, log: authortest.DiscardLogger}
			d := &download{fetcher: x, ih: c.ih, holders: x.deps.Peers.NewSources(t.Context()), hashing: &seed.ImageHashing{Torrent: torrent}}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			done := make(chan struct{})
			go func() { defer close(done); d.fetchInfo(ctx) }()
			// The good one comes last.
			for _, p := range []peer.ID{liar, absent, good} {
				if c.holders[p] != nil {
					d.holders.Prefer(p)
					if got := <-net.asked; got != p {
						t.Errorf("asked %s instead of %s", got, p)
					}
				}
			}
			if !c.learned {
				cancel()
			}
			<-done
			if len(net.asked) > 0 {
				t.Error("somebody was asked twice")
			}
			if _, _, err := torrent.Finish(t.Context(), nil); (err == nil) != c.learned {
				t.Errorf("finishing without the files' bytes: %v", err)
			}
			if blamed := x.deps.Reputation.Score(peers.PeerSubject(liar)) < x.deps.Reputation.Score(peers.PeerSubject(good)); blamed != c.blamed {
				t.Errorf("the liar is blamed: %v, want %v", blamed, c.blamed)
			}
		})
	}
}
