package sim

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// A watchdog ends the process if virtual time cannot advance. That happens when no goroutine can run, and one of them
// waits for something that synctest does not control: a mutex, a real socket, or a channel from outside the bubble.
type watchdog struct {
	heartbeats atomic.Int64
	stop       context.CancelFunc
}

// startWatchdog starts a watchdog. Call it outside the bubble, because it needs real time.
func startWatchdog() *watchdog {
	ctx, stop := context.WithCancel(context.Background())
	w := &watchdog{stop: stop}
	go func() {
		var before []goroutine
		for retry.Sleep(ctx, time.Second) {
			var now []goroutine
			if w.heartbeats.Swap(0) == 0 { // stack traces are expensive
				now = stallingGoroutines()
			}
			if len(now) > 0 && slices.Equal(now, before) {
				exit("virtual time cannot advance", now)
			}
			before = now
		}
	}()
	return w
}

// startHeartbeat shows the watchdog that virtual time advances. Call it inside the bubble.
func (w *watchdog) startHeartbeat() (stop func()) {
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		for retry.Sleep(ctx, 250*time.Millisecond) {
			w.heartbeats.Add(1)
		}
	}()
	return stop
}

// stallingGoroutines returns the goroutines that keep time from advancing, or nil if one of them is still working.
func stallingGoroutines() []goroutine {
	all := slices.DeleteFunc(otherGoroutines(), goroutine.letsTimePass)
	if slices.ContainsFunc(all, func(g goroutine) bool { return !g.isWaiting() }) {
		return nil
	}
	return all
}

func exitOnTimeout() {
	isOther := func(g goroutine) bool { return !g.calls("testing.tRunner") }
	exit("the scenario is out of virtual time", slices.DeleteFunc(otherGoroutines(), isOther))
}

func exitOnLeak() {
	synctest.Wait()
	if left := otherGoroutines(); len(left) > 0 {
		exit("a goroutine outlives the scenario", left)
	}
}

// exit prints where the goroutines wait, saves all stack traces, and ends the process.
func exit(problem string, goroutines []goroutine) {
	shown := map[string]bool{}
	for _, g := range goroutines {
		if !shown[g.line()] {
			shown[g.line()] = true
			fmt.Printf("%s: it waits at %s\n%s\n\n", problem, g.line(), g)
		}
	}
	if f, err := os.Create(filepath.Join(os.TempDir(), "goroutines.txt")); err == nil {
		_ = pprof.Lookup("goroutine").WriteTo(f, 2) // best effort
		fmt.Println("all goroutines:", f.Name())
	}
	os.Exit(1)
}
