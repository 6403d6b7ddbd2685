package swarm

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestAnnounceQueue(t *testing.T) {
	t.Parallel()
	turns, now := newAnnounceQueue(), time.Now()
	next := func() byte {
		ih, _, wait := turns.next(now)
		if wait > 0 {
			return 0
		}
		return ih[0]
	}
	for i := byte(1); i <= 4; i++ {
		turns.add(metainfo.Infohash{i})
	}
	turns.prefer(metainfo.Infohash{3}, true)
	if got := next(); got != 3 {
		t.Errorf("%d is told before what too few have", got)
	}
	turns.done(metainfo.Infohash{3}, false, announceResult{interval: time.Hour}, nil, now)
	for _, peers := range []int{9, 0, 7} {
		turns.done(metainfo.Infohash{next()}, false, announceResult{interval: time.Hour, peers: peers}, nil, now)
	}
	if got := next(); got != 0 {
		t.Errorf("%d is told again at once", got)
	}
	now = now.Add(2 * time.Hour)
	turns.add(metainfo.Infohash{5})
	var order []int
	for range 5 {
		ih, _, _ := turns.next(now)
		if one := turns.tasks[ih]; one.announced {
			order = append(order, one.peers)
		} else {
			order = append(order, -1)
		}
	}
	if !slices.Equal(order[:3], []int{-1, 0, 0}) {
		t.Errorf("told in the order of %v others who have it", order)
	}
}

// The queue backs off from an unreachable target and announces everything once it responds.
func TestAnnounceQueueBacksOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		turns := newAnnounceQueue()
		for i := range 1000 {
			turns.add(metainfo.Infohash{byte(i), byte(i >> 8)})
		}
		ctx, stop := context.WithCancel(t.Context())
		began, tries, told := time.Now(), 0, 0
		err := turns.run(ctx, 1, func(context.Context, metainfo.Infohash, bool) (announceResult, error) {
			if time.Since(began) < time.Hour {
				tries++
				return announceResult{}, errNoResponse
			}
			if told++; told == 1000 {
				stop()
			}
			return announceResult{interval: time.Hour}, nil
		})
		if !errors.Is(err, context.Canceled) || tries > 70 || time.Since(began) > time.Hour+maxAnnounceBackoff {
			t.Errorf("%v: asked %d times in an hour, and then it took until %v", err, tries, time.Since(began))
		}
	})
}

// A removed torrent gets a "stopped" announcement, and is announced again if it is re-added.
func TestAnnounceQueueRemove(t *testing.T) {
	t.Parallel()
	turns, now := newAnnounceQueue(), time.Now()
	ih := metainfo.Infohash{1}
	turns.add(ih)
	turns.remove(ih)
	if len(turns.tasks) != 0 {
		t.Error("what nobody was told of is to be taken back")
	}
	turns.add(ih)
	turns.next(now)
	turns.remove(ih) // while it is being told
	turns.done(ih, false, announceResult{interval: time.Hour}, nil, now)
	if _, gone, wait := turns.next(now); !gone || wait > 0 {
		t.Fatal("it is not taken back")
	}
	turns.add(ih) // while it is being taken back
	turns.done(ih, true, announceResult{}, nil, now)
	if _, gone, wait := turns.next(now); gone || wait > 0 || turns.isAnnounced(ih) {
		t.Error("it is not told again")
	}
}
