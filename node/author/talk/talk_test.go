package talk

import (
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const someone = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"

// Each message is shown once, and a reply follows its parent, regardless of clocks and invalid parents.
func TestOrder(t *testing.T) {
	now := time.Now()
	texts := func(replies ...uint64) *thread {
		th := &thread{rootKey: ledger.TalkPlace(someone, 0)}
		for i, to := range replies { // each claims to be older than the one before
			said := ledger.Talk{At: now.Add(-time.Duration(i)), Reply: ledger.TalkPlace(someone, to)}
			th.messages = append(th.messages, newMessage(said, store.EntryAt{Author: someone, Index: uint64(i)}))
		}
		return th
	}
	deep := make([]uint64, 1000)
	for i := range deep {
		deep[i] = uint64(max(i-1, 0))
	}
	for name, replies := range map[string][]uint64{"a thousand deep": deep, "to nothing": {77, 78}, "to themselves": {0, 1, 2}, "in a circle": {0, 3, 1, 2}} {
		var got []uint64
		for _, x := range sortMessages([]*thread{texts(replies...)}, now)[0].messages {
			got = append(got, x.at.Index)
		}
		if len(slices.Compact(slices.Sorted(slices.Values(got)))) != len(replies) || len(got) != len(replies) || got[0] != 0 || len(replies) == len(deep) && !slices.IsSorted(got) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func FuzzDecodeDelivery(f *testing.F) {
	f.Add(peers.Encode(delivery{Repo: someone + "/app", Nonce: "x"}))
	f.Add(peers.Encode(delivery{Text: ledger.TalkText{Text: "a hole"}.Encode(), Author: []byte("x")}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if q, doc, by, err := decodeDelivery(b); err == nil && q.Text != nil && (by == nil || ledger.CheckTalk(doc.Text) != nil) {
			t.Errorf("%s passes", b)
		}
	})
}
