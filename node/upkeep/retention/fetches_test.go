package retention

import (
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

func (n *testNode) askFetch(target string) api.FetchRecord {
	rec, err := n.fetches.AskFetch(n.t.Context(), api.FetchAsked{Target: target})
	n.check(err)
	synctest.Wait()
	return rec
}

func (n *testNode) fetchStates() (states []string) {
	all, err := n.fetches.Fetches(n.t.Context())
	n.check(err)
	for _, rec := range all {
		states = append(states, rec.State)
	}
	return states
}

// commands.md, "dockchain fetches": the node retries "even if nobody has the image now or the disk is full".
func TestFetchRetries(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		err    error
		after  time.Duration
		delays []float64 // seconds between attempts
		state  string
	}{
		"success": {nil, time.Hour, nil, api.FetchDone},
		"revoked": {ledger.ErrRevoked, time.Hour, nil, api.FetchFailed},
		"timeout": {os.ErrDeadlineExceeded, 30 * time.Minute,
			[]float64{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 600}, api.FetchWaiting},
		"full disk": {api.ErrNoSpace, 4 * time.Minute, []float64{1, 2, 4, 8, 16, 32, 60, 60}, api.FetchWaiting},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.fetcher.err = tt.err
			n.askFetch(n.release("alice/app:1").name)
			n.runFor(tt.after, n.fetches.Run)
			var delays []float64
			for calls := n.fetcher.attempts(); len(calls) > 1; calls = calls[1:] {
				delays = append(delays, calls[1].at.Sub(calls[0].at).Seconds())
			}
			expect(t, "delays", delays, tt.delays)
			expect(t, "states", n.fetchStates(), []string{tt.state})
		})
	}
}

// commands.md, "dockchain fetches": fetches continue after a restart unless they are canceled by id or by target.
// Finished ones stay on the list for a day.
func TestFetchList(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		cancel func(api.FetchRecord) string
		after  time.Duration
		want   []string
	}{
		"continues":          {nil, time.Second, []string{api.FetchRunning}},
		"listed for a day":   {nil, 24 * time.Hour, []string{api.FetchDone}},
		"expires":            {nil, 25 * time.Hour, nil},
		"canceled by id":     {func(r api.FetchRecord) string { return r.ID }, time.Hour, nil},
		"canceled by target": {func(r api.FetchRecord) string { return r.Target }, time.Hour, nil},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.fetcher.delay = time.Minute
			img := n.release("alice/app:1")
			stop := n.start(n.fetches.Run)
			rec := n.askFetch(img.name)
			expect(t, "id of a repeated request", n.askFetch(img.name).ID, rec.ID)
			if tt.cancel != nil {
				n.check(n.fetches.StopFetch(t.Context(), tt.cancel(rec)))
				synctest.Wait()
				expect(t, "active downloads", n.fetcher.active.Load(), 0)
			}
			stop()
			n.restart(StorageConfig{})
			n.start(n.fetches.Run)
			advance(tt.after)
			expect(t, "states", n.fetchStates(), tt.want)
		})
	}
}

// Three fetches run at a time, and three more start if those stall. That also holds for a queue that Run finds when
// it starts, as after a restart.
func TestFetchConcurrency(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		is    condition
		after time.Duration
		want  int64
	}{
		"at first": {plain, 9 * time.Second, 3},
		"stalled":  {plain, 11 * time.Second, 6},
		"at most":  {plain, time.Hour, 6},
		"paused":   {paused, time.Minute, 0},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.fetcher.delay = 24 * time.Hour
			for i := range 8 {
				n.askFetch(fmt.Sprint("alice/app:", i))
			}
			n.restart(StorageConfig{})
			tt.is(n, nil)
			n.start(n.fetches.Run)
			advance(tt.after)
			expect(t, "active downloads", n.fetcher.active.Load(), tt.want)
		})
	}
}
