package sealing

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
)

const day = 24 * time.Hour

// journalHost returns the node web, whose journal has the trustees t1 to t3.
func (w *world) journalHost() *testNode {
	for _, name := range []string{"carol", "t1", "t2", "t3"} {
		w.node(name)
	}
	web := w.node("web")
	web.cfg.Journal = api.Trustees{Trustees: []string{"t1,t2,t3"}, Need: 2}
	return web
}

// docs/journal.md, "Seal the copy": a disclosure by enough trustees opens every day that it touches, at most 366.
func TestDiscloseDays(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name         string
		by           string
		since, until time.Duration
		opened       []int
		err          error
	}{
		{"one trustee", "t1", 0, day, nil, nil},
		{"one whole day", "t1 t2", day, 2 * day, []int{1}, nil},
		{"across midnight", "t2 t3", 2*day - 1, 2*day + 1, []int{1, 2}, nil},
		{"by the host", "web", 0, time.Hour, []int{0}, nil},
		{"366 days", "t1 t2", day, 367 * day, []int{1, 2, 3}, nil},
		{"367 days", "t1 t2", 0, 367 * day, nil, api.ErrBadRequest},
		{"no trustee", "carol", 0, day, nil, api.ErrSealed},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			web, start := w.journalHost(), time.Now() // midnight UTC
			var days []api.LockedDay
			var keys [][]byte
			for i := range uint32(4) {
				locked, key, err := web.SealDay(t.Context(), journal.DayOf(start)+i)
				w.check(err)
				days, keys = append(days, locked), append(keys, key)
			}
			time.Sleep(400 * day)
			req := api.DiscloseRequest{Author: "web", To: []string{"carol"}}
			req.Since, req.Until = start.Add(tt.since), start.Add(tt.until)
			for by := range strings.FieldsSeq(tt.by) {
				if _, err := w.node(by).Disclose(t.Context(), req); !errors.Is(err, tt.err) {
					t.Errorf("Disclose: got %v, want %v", err, tt.err)
				}
			}
			var opened []int
			for i, d := range w.node("carol").OpenDays(t.Context(), web.me.ID, days, true) {
				if slices.Equal(d.Key, keys[i]) {
					opened = append(opened, i)
				}
			}
			if !slices.Equal(opened, tt.opened) {
				t.Errorf("opened days %v, want %v", opened, tt.opened)
			}
		})
	}
}

// docs/journal.md, "Seal the copy": earlier entries stay with the earlier trustees, and nothing is copied while a
// trustee has no key.
func TestChangeTrustees(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name     string
		trustees string
		need     int
		sameKey  bool
		err      error
	}{
		{"reordered", "t3,t2,t1", 2, true, nil},
		{"one replaced", "t1,t2,carol", 2, false, nil},
		{"one dropped", "t1,t2", 2, false, nil},
		{"more needed", "t1,t2,t3", 3, false, nil},
		{"one without a key", "t1,t2,erin", 2, false, api.ErrNoReaderKey},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			web := w.journalHost()
			_, before, err := web.SealDay(t.Context(), 1)
			w.check(err)
			web.cfg.Journal = api.Trustees{Trustees: []string{tt.trustees}, Need: tt.need}
			time.Sleep(2 * trusteeCheckInterval)
			_, after, err := web.SealDay(t.Context(), 1)
			if !errors.Is(err, tt.err) {
				t.Errorf("SealDay: got %v, want %v", err, tt.err)
			}
			if got := slices.Equal(before, after); got != tt.sameKey {
				t.Errorf("same key = %#v, want %#v", got, tt.sameKey)
			}
			if got := web.Problems(); (got == nil) != (tt.err == nil) {
				t.Errorf("Problems = %q, want %v", got, tt.err)
			}
		})
	}
}
