package retention

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

type fakeRefusal struct{ error }

func (fakeRefusal) Refusal() {}

// fakeKeeper gives every request the same answer.
type fakeKeeper struct {
	peers.Network
	err      error
	requests int
}

func (k *fakeKeeper) Request(context.Context, peer.ID, string, []byte) ([]byte, error) {
	k.requests++
	return nil, k.err
}

func TestOnlyTheKeepersAnswersCount(t *testing.T) {
	t.Parallel()
	runNode(t, "a release of another machine", StorageConfig{}, func(t *testing.T, n *testNode) {
		own(n, n.release("alice/app:1"))
		keeper, refusal := &fakeKeeper{Network: n.pinner.deps.Net}, fakeRefusal{errors.New("no")}
		n.pinner.deps.Net = keeper
		for _, step := range []struct {
			name         string
			id           peer.ID
			err          error
			after        time.Duration
			requests     int
			has, isFresh bool
		}{
			{"it has it", "0", nil, time.Hour, 1, true, true},
			{"nothing is due", "0", refusal, time.Minute, 0, true, false},
			{"it is silent", "0", context.DeadlineExceeded, time.Hour, 1, true, false},
			{"it is paused", "0", errors.Join(refusal, peers.ErrBusy), time.Hour, 1, true, false},
			{"another keeper is not connected", "away", nil, time.Hour, 0, false, false},
			{"it has lost it", "0", refusal, time.Hour, 1, false, true},
		} {
			advance(step.after)
			keeper.err, keeper.requests, n.pinner.deps.Keeper = step.err, 0, func() peer.ID { return step.id }
			n.pinner.checkKeeper(t.Context(), nil)
			got, err := n.pinner.OwnCopies(t.Context())
			n.check(err)
			expect(t, step.name, []any{keeper.requests, got[0].IsAtKeeper, got[0].KeeperAsked.Equal(time.Now())},
				[]any{step.requests, step.has, step.isFresh})
		}
	})
}

func TestCopyEndsWithTheKeepers(t *testing.T) {
	t.Parallel()
	runNode(t, "no other holder", StorageConfig{}, func(t *testing.T, n *testNode) {
		r := release{}
		n.pinner.deps.Net = &fakeKeeper{Network: n.pinner.deps.Net, err: fakeRefusal{errors.New("no")}}
		n.pinner.deps.Keeper = func() peer.ID { return "0" }
		n.pinner.RecordCopy(r.infohash)
		n.pinner.askKeeper(t.Context(), r, "0")
		expect(t, "it is copied", n.pinner.isCopied(r), false)
	})
}
