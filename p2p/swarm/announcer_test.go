package swarm

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/anacrolix/torrent/bencode"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A ledger of what a tracker was told: the last event of each torrent.
type heardEvents struct {
	sync.Mutex
	last map[string]string
}

func (h *heardEvents) count(event string) int {
	h.Lock()
	defer h.Unlock()
	n := 0
	for _, e := range h.last {
		if e == event {
			n++
		}
	}
	return n
}

// Trackers get all seeded torrents, loaded or not, and "stopped" on Unseed and on Close.
func TestTrackersHearOfAll(t *testing.T) {
	t.Parallel()
	heard := heardEvents{last: map[string]string{}}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		heard.Lock()
		heard.last[q.Get("info_hash")] = q.Get("event")
		heard.Unlock()
		_, _ = w.Write(bencode.MustMarshal(map[string]any{"interval": 1800, "complete": 1, "peers": ""}))
	}))
	defer srv.Close()
	const images = 40
	t.Run("while it runs", func(t *testing.T) { // and is closed at the end
		alice := newTown(t).node("alice", ordinary, func(c *Config) { c.Trackers, c.MaxOpen = []string{srv.URL + "/announce"}, 2 })
		var last metainfo.Infohash
		for i := range images {
			al := newAlbum(t, uint64(2000+10*i))
			if err := alice.Seed(t.Context(), al.info, al.files); err != nil {
				t.Fatalf("image %d: %v", i+1, err)
			}
			last = al.ih
		}
		await(t, "the tracker to hear of all", func() bool { return heard.count("started") == images })
		alice.Unseed(last)
		await(t, "the tracker to hear that one is gone", func() bool { return heard.count("stopped") == 1 })
	})
	if n := heard.count("stopped"); n != images {
		t.Errorf("the tracker heard of %d of %d that they are gone", n, images)
	}
}

// Clients that share an IP address may use half of the inbound connections.
func TestGateTakesASite(t *testing.T) {
	t.Parallel()
	alice := newTown(t).node("alice", ordinary)
	taken := 0
	for range alice.gate.limit {
		if alice.admit("192.0.2.1", alice.maxConnsPerIP()) {
			alice.gate.handshakeDone()
			taken++
		}
	}
	if taken != alice.gate.limit/2 || !alice.admit("192.0.2.2", alice.maxConnsPerIP()) {
		t.Errorf("%d of %d connections are of one address", taken, alice.gate.limit)
	}
}
