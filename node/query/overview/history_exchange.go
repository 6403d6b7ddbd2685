package overview

import (
	"bytes"
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// A history is too large for a request, so a member with news asks others to fetch it:
//
//	history  "fetch"  → nothing, once the recipient has the sender's history
//	         "send"   → the history
const fetchHistory, sendHistory = `"fetch"`, `"send"`

const (
	// historyKey, followed by the site's name, is the key of the history in the bucket store.Upstream.
	historyKey = "history/"
	// Every historyInterval, a member tells historyFanOut others that lack its news.
	historyInterval = 30 * time.Second
	historyFanOut   = 3
	// historyTimeout limits that, and lastHistoryTimeout the round at shutdown.
	historyTimeout, lastHistoryTimeout = 10 * time.Second, 500 * time.Millisecond
)

// remember merges more into the history, and returns the result.
func (r *Reader) remember(more history) history {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.history = r.history.merge(more, r.deps.Now())
	return r.history
}

// Run saves the site's history and passes it on, until ctx ends.
func (r *Reader) Run(ctx context.Context) {
	if !r.deps.Site.HasSecret() {
		return
	}
	key := historyKey + r.deps.Site.Status().Name
	last := peers.Encode(r.load(key))
	isTold := map[peer.ID]bool{}
	round := func(ctx context.Context, timeout time.Duration) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		own, _, _ := r.usage(ctx, r.deps.Now()) // the overview shows the error
		own.nameLists = own.without(r.localNames(ctx))
		h := r.remember(historyOf(r.deps.Net.ID().String(), own))
		if b := peers.Encode(h); !bytes.Equal(b, last) {
			last = b
			clear(isTold)
			_ = r.deps.Records.Update(func(tx kv.Txn) error { return tx.Set(key, b) }) // other members have it too
		}
		if len(h.Uses)+len(h.Removed)+len(h.Totals) > 0 {
			r.tell(ctx, isTold)
		}
	}
	for retry.Sleep(ctx, historyInterval) {
		round(ctx, historyTimeout)
	}
	round(context.WithoutCancel(ctx), lastHistoryTimeout)
}

// load remembers the saved history, if there is a valid one.
func (r *Reader) load(key string) (saved history) {
	_ = r.deps.Records.View(func(tx kv.Txn) error {
		b, err := tx.Get(key)
		saved, _ = decodeHistory(b)
		return err
	})
	r.remember(saved)
	return saved
}

// tell asks some members that are not in isTold to fetch the history, and adds them. It forgets those that are gone.
func (r *Reader) tell(ctx context.Context, isTold map[peer.ID]bool) {
	members := r.deps.Site.Members()
	maps.DeleteFunc(isTold, func(p peer.ID, _ bool) bool { return !slices.Contains(members, p) })
	members = slices.DeleteFunc(members, func(p peer.ID) bool { return isTold[p] })
	rand.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	var wg sync.WaitGroup
	for _, p := range firstN(members, historyFanOut) {
		isTold[p] = true // even if it fails, because other members try too
		wg.Go(func() { _, _ = r.deps.Net.Request(ctx, p, peers.OpHistory, []byte(fetchHistory)) })
	}
	wg.Wait()
}

func (r *Reader) handleHistory(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	if string(req) != fetchHistory {
		return peers.Encode(r.remember(history{})), nil
	}
	b, err := r.deps.Net.Request(ctx, from, peers.OpHistory, []byte(sendHistory))
	if err != nil {
		return nil, err
	}
	h, err := decodeHistory(b)
	r.remember(h)
	return []byte("{}"), err
}
