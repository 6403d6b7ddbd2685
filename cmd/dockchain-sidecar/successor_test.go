package main

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

func TestRefusalOfUnreadyServer(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		set, ready, anonymous int // the status of the DaemonSet, and of /readyz with and without the token
		want                  error
	}{
		"role deleted":          {403, 200, 200, errRefused},
		"account deleted":       {401, 401, 200, errRefused},
		"no anonymous requests": {401, 401, 401, errRefused},
		"server starts":         {403, 500, 401, errUnready},
		"etcd is down":          {401, 401, 500, errUnready},
	} {
		api := serve(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path != "/readyz":
				w.WriteHeader(c.set)
			case r.Header.Get("Authorization") != "":
				w.WriteHeader(c.ready)
			default:
				w.WriteHeader(c.anonymous)
			}
		})
		if next, err := api.successor(t.Context(), "ns/set"); next.none || !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, %v; want %v", name, next, err, c.want)
		}
	}
}

var samePod = successor{image: "own"}

// isRestored reports whether a machine's files are restored within ten minutes. Its sidecar and its guard get SIGTERM
// at the given seconds, and api answers for each second.
func isRestored(t *testing.T, sidecarEnds, guardEnds int, api func(second int) (successor, error)) (result bool) {
	synctest.Test(t, func(t *testing.T) {
		var restored, isOver atomic.Bool
		start := time.Now()
		g := guard{
			image: samePod.image,
			locks: t.TempDir(),
			successor: func(context.Context) (successor, error) {
				if isOver.Load() {
					return successor{none: true}, nil
				}
				return api(int(time.Since(start).Seconds()))
			},
			handOver: func(next successor) error { restored.CompareAndSwap(false, next.none); return nil },
			checkDir: func() error { return nil },
			log:      slog.New(slog.DiscardHandler),
		}
		lock, err := lockFile(filepath.Join(g.locks, sidecarsLock), unix.LOCK_SH)
		must(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(guardEnds)*time.Second)
		defer cancel()
		var pods sync.WaitGroup
		var guardErr, sidecarErr error
		pods.Go(func() { guardErr = g.run(ctx) })
		pods.Go(func() {
			defer unlock(lock)
			time.Sleep(time.Duration(sidecarEnds) * time.Second)
			sidecarErr = strictShutdown{lock, g.successor, g.handOver, g.log}.run(t.Context())
		})
		time.Sleep(10 * time.Minute)
		result = restored.Load()
		isOver.Store(true)
		pods.Wait()
		must(t, errors.Join(guardErr, sidecarErr))
	})
	return result
}

func TestRemovalInAnyOrder(t *testing.T) {
	t.Parallel()
	seconds := []int{9, 10, 15, 60, 120}
	for _, role := range seconds {
		for _, set := range seconds {
			api := func(second int) (successor, error) {
				switch {
				case second >= role:
					return successor{}, errRefused
				case second >= set:
					return successor{none: true}, nil
				}
				return samePod, nil
			}
			for _, guard := range seconds {
				if !isRestored(t, set, guard, api) {
					t.Errorf("locked: role deleted at %d s, DaemonSet at %d s, guard at %d s", role, set, guard)
				}
			}
		}
	}
}

func TestStrictModeStays(t *testing.T) {
	t.Parallel()
	const never = 700
	for name, c := range map[string]struct {
		sidecarEnds, guardEnds int
		first, then            error // the answers before and from second 18
	}{
		"update":                    {10, never, nil, nil},
		"update with invalid token": {10, never, errRefused, errRefused},
		"guard with invalid token":  {never, 10, errRefused, errRefused},
		"reboot":                    {10, 10, nil, nil},
		"reboot in an outage":       {10, 10, io.EOF, errUnready},
		"role is replaced":          {10, 10, errRefused, nil},
		"refusals before an outage": {10, 10, errRefused, io.EOF},
	} {
		api := func(second int) (successor, error) {
			if second < 18 {
				return samePod, c.first
			}
			return samePod, c.then
		}
		if isRestored(t, c.sidecarEnds, c.guardEnds, api) {
			t.Errorf("%s ends strict mode", name)
		}
	}
}
