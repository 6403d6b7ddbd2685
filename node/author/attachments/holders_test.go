package attachments

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// crowd is a network of a real shelf, the writer's, and readers who hold the paper once they have it. Each is connected to the writer
// and nobody else, which is the worst case for her.
type crowd struct {
	peers.Network
	writer  *Store
	paper   []byte
	lookups atomic.Uint64 // seeds the order of providers

	mu      sync.Mutex
	holders []peer.ID
	away    bool // all readers are
	cost    int  // bytes of papers that the writer gave
}

func (*crowd) IsOnline() bool { return true }

func (c *crowd) Connected() []peer.ID { return []peer.ID{"writer"} }

func (c *crowd) FindProviders(_ context.Context, _ []byte, most int) <-chan peer.AddrInfo {
	found := make(chan peer.AddrInfo, most)
	random := rand.New(rand.NewPCG(1, c.lookups.Add(1)))
	for _, i := range random.Perm(len(c.holders))[:min(most, len(c.holders))] {
		found <- peer.AddrInfo{ID: c.holders[i]}
	}
	close(found)
	return found
}

func (c *crowd) Request(ctx context.Context, to peer.ID, _ string, req []byte) ([]byte, error) {
	if strings.HasPrefix(string(to), "gone") {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case to == "writer":
		b, err := c.writer.handle(ctx, "", req)
		c.cost += len(b)
		return b, err
	case c.away:
		return nil, api.ErrTimeout
	}
	return c.paper, nil
}

// A thousand readers cost the author no more uploads than ten. The author still serves the attachment when all readers
// are offline.
func TestReadersServeAttachments(t *testing.T) { synctest.Test(t, testReadersServeAttachments) }

func testReadersServeAttachments(t *testing.T) {
	c := &crowd{paper: []byte(strings.Repeat("an answer ", 100)), holders: []peer.ID{"writer"}}
	var err error
	if c.writer, err = Open(Config{Home: t.TempDir(), Kind: "k", MayServe: func(digest.Digest) (bool, bool) { return true, true }}, Deps{}); err != nil {
		t.Fatal(err)
	}
	d, err := c.writer.Put(c.paper)
	if err != nil {
		t.Fatal(err)
	}
	reader, ofTen := &Store{deps: Deps{Net: c, Peers: peers.New(peers.Deps{Net: c}, nil)}}, 0
	for i := 1; i <= 1001; i++ {
		if c.away = i == 1001; c.away {
			if t.Logf("10 readers cost %d bytes, and 1,000 cost %d", ofTen, c.cost); 2*c.cost > 3*ofTen {
				t.Fail()
			}
			c.holders = c.holders[:5]
		}
		if _, err := reader.Holders(nil).Fetch(t.Context(), d); err != nil {
			t.Fatalf("reader %d: %v", i, err)
		}
		synctest.Wait() // for the rest of the lookup
		if c.holders = append(c.holders, peer.ID(fmt.Sprint(i))); i == 10 {
			ofTen = c.cost
		}
	}
}

func TestFetchSkipsGoneProviders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &crowd{paper: []byte("an answer"), holders: []peer.ID{"reader"}}
		for i := range maxHolders - 1 {
			c.holders = append(c.holders, peer.ID(fmt.Sprint("gone", i)))
		}
		var err error
		cfg := Config{Home: t.TempDir(), Kind: "k", MayServe: func(digest.Digest) (bool, bool) { return false, false }}
		if c.writer, err = Open(cfg, Deps{}); err != nil {
			t.Fatal(err)
		}
		holders := (&Store{deps: Deps{Net: c, Peers: peers.New(peers.Deps{Net: c}, nil)}}).Holders(nil)
		start := time.Now()
		if _, err := holders.Fetch(t.Context(), digest.FromBytes(c.paper)); err != nil || time.Since(start) > 0 {
			t.Errorf("Fetch returned %v after %v, want the attachment at once", err, time.Since(start))
		}
		<-holders.lookupDone
	})
}
