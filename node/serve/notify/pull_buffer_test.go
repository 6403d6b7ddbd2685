package notify

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/views"
)

// metered counts what is written.
type metered struct {
	kv.Mem
	transactions, bytes int // of one writer at a time
}

func (m *metered) Update(fn func(kv.Txn) error) error {
	m.transactions++
	return m.Mem.Update(func(tx kv.Txn) error { return fn(meteredTxn{tx, m}) })
}

type meteredTxn struct {
	kv.Txn
	m *metered
}

func (t meteredTxn) Set(key string, value []byte) error {
	t.m.bytes += len(key) + len(value)
	return t.Txn.Set(key, value)
}

func (t meteredTxn) Delete(key string) error {
	t.m.bytes += len(key)
	return t.Txn.Delete(key)
}

// pullOf is what our registry tells when a client gets an image: the tag first, then
// what it stands for.
func pullOf(s *Service, client int, at time.Time) {
	e := pushOf("1")
	e.Action, e.Method, e.Time, e.Addr = views.ActionPull, "HEAD", at, fmt.Sprintf("192.0.2.%d:7", client)
	s.Observe(context.Background(), e)
	e.Method, e.Tag, e.Time = "GET", "", at.Add(time.Millisecond)
	s.Observe(context.Background(), e)
}

// Pulls by many clients share writes, and all are counted after a shutdown.
func TestPullsAreWrittenTogether(t *testing.T) {
	t.Parallel()
	for _, clients := range []int{1, 100} {
		t.Run(fmt.Sprint(clients, " clients"), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				const pulls = 30_000 // in five minutes
				b := &metered{}
				s := open(t, b, Config{Now: time.Now})
				stop := running(t, s)
				for i := range pulls {
					pullOf(s, i%clients, time.Now())
					time.Sleep(10 * time.Millisecond)
				}
				stop()
				if each := b.bytes / pulls; each > 300 {
					t.Errorf("%d bytes each", each)
				}
				if b.transactions > 2*pulls/flushThreshold+10 {
					t.Errorf("%d transactions", b.transactions)
				}
				d := detail(t, open(t, b, Config{Now: time.Now}), "me/app")
				if d.Pulls != pulls || d.ByTag[0].Pulls != pulls {
					t.Errorf("%d pulls, %d of the tag, want %d", d.Pulls, d.ByTag[0].Pulls, pulls)
				}
			})
		})
	}
}

// Buffered pulls appear in the statistics, and reach endpoints promptly.
func TestBufferedPullsAreVisible(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := &metered{}
		s := open(t, b, Config{Now: time.Now})
		defer running(t, s)()
		synctest.Wait()
		before := b.transactions
		pullOf(s, 1, time.Now())
		synctest.Wait()
		if b.transactions != before {
			t.Errorf("%d transactions for one pull", b.transactions-before)
		}
		if d := detail(t, s, "me/app"); d.Pulls != 1 {
			t.Errorf("%d pulls, want 1", d.Pulls)
		}
		pullOf(s, 1, time.Now())
		time.Sleep(flushDelay + time.Second)
		if page, err := s.Repositories(t.Context(), api.StatsRequest{}); err != nil || b.transactions != before+2 || page.Repositories[0].Pulls != 2 {
			t.Errorf("after a minute: %d transactions, %+v, %v", b.transactions-before, page, err)
		}
	})
	told := []Endpoint{{Name: "x", URL: "http://x"}, {Name: "y", URL: "http://y", IgnoredActions: []string{views.ActionPull}}}
	if g := newPullBuffer(Config{Endpoints: told, Pulls: 10}); g.wait != notifyDelay {
		t.Errorf("an endpoint waits for %v", g.wait)
	}
	if g := newPullBuffer(Config{Endpoints: told[1:], Pulls: 10}); g.wait != flushDelay {
		t.Errorf("with one that does not want pulls they wait for %v", g.wait)
	}
}

// A write of pulls that failed, or that only seemed to, counts none of them twice.
func TestPullsAfterAFailure(t *testing.T) {
	t.Parallel()
	for _, applied := range []bool{true, false} {
		f := &faulty{}
		s := open(t, f, Config{})
		f.from(func(n int) (bool, error) {
			if n == 1 {
				return applied, errPower
			}
			return true, nil
		})
		pullOf(s, 1, noon)
		if err := s.flushPulls(); !errors.Is(err, errPower) {
			t.Fatalf("the failure is not told: %v", err)
		}
		pullOf(s, 2, noon)
		if d := detail(t, s, "me/app"); d.Pulls != 2 {
			t.Errorf("applied %v: %d pulls, want 2", applied, d.Pulls)
		}
	}
}
