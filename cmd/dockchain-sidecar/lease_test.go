package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// fakeLeases is an API server with one Lease.
type fakeLeases struct {
	downFrom, downUntil time.Time

	mu      sync.Mutex
	holder  string
	version int
}

func (f *fakeLeases) isDown() bool {
	return time.Now().After(f.downFrom) && time.Now().Before(f.downUntil)
}

func (f *fakeLeases) do(context.Context, string, string, []byte) (o object, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.isDown():
		return o, errors.New("down")
	case f.holder == "":
		return o, errNotFound
	}
	o.Spec.HolderIdentity, o.Metadata.ResourceVersion = f.holder, fmt.Sprint(f.version)
	return o, nil
}

func (f *fakeLeases) submit(_ context.Context, method, _ string, value any) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.isDown():
		return errors.New("down")
	case method == http.MethodDelete:
		f.holder = ""
	case method == http.MethodPost && f.holder != "":
		return errExists
	case method == http.MethodPost:
		f.holder = value.(map[string]any)["spec"].(map[string]string)["holderIdentity"]
	}
	f.version++
	return nil
}

func TestLeaseEndsWithItsMachine(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ life, outage time.Duration }{{0, 0}, {time.Hour, 0}, {time.Hour, 20 * time.Minute}} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			api := &fakeLeases{downFrom: start.Add(time.Minute), downUntil: start.Add(time.Minute + c.outage)}
			first, next := &lease{api: api, pod: "first"}, &lease{api: api, pod: "next"}
			must(t, first.acquire(t.Context()))
			alive, cancel := context.WithTimeout(t.Context(), c.life)
			defer cancel()
			go first.keepAlive(alive)
			waiting, stop := context.WithTimeout(t.Context(), 2*time.Hour)
			defer stop()
			untilDone(waiting, testLog(t), func() error { return next.acquire(waiting) })
			must(t, first.release(t.Context()))
			if waited := time.Since(start); (waited-c.life-leaseTimeout).Abs() > time.Minute || api.holder != "next" {
				t.Errorf("%+v: %q has the lease after %s", c, api.holder, waited)
			}
		})
	}
}
