package sim

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"sync/atomic"
	"syscall"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// A watchdog ends the process if virtual time cannot advance. That happens when no goroutine can run, and one of them
// waits for something that synctest does not control: a mutex, a real socket, or a channel from outside the bubble.
// It also happens when a goroutine loops without waiting.
type watchdog struct {
	heartbeats atomic.Int64
	stop       context.CancelFunc
}

// startWatchdog starts a watchdog. Call it outside the bubble, because it needs real time.
func startWatchdog() *watchdog {
	ctx, stop := context.WithCancel(context.Background())
	w := &watchdog{stop: stop}
	go w.watch(ctx)
	return w
}

func (w *watchdog) watch(ctx context.Context) {
	var before []goroutine
	cpuAtHeartbeat := cpuTime()
	for retry.Sleep(ctx, time.Second) {
		if w.heartbeats.Swap(0) > 0 {
			before, cpuAtHeartbeat = nil, cpuTime()
			continue
		}
		now := slices.DeleteFunc(otherGoroutines(), goroutine.letsTimePass)
		switch {
		case len(now) > 0 && slices.Equal(now, before) && !slices.ContainsFunc(now, goroutine.isWorking):
			exit("virtual time cannot advance", now)
		case cpuTime()-cpuAtHeartbeat > maxSpin():
			exit("a loop never lets virtual time advance", now)
		}
		before = now
	}
}

// maxSpin returns how much CPU time may pass between two heartbeats.
func maxSpin() time.Duration {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return 10 * time.Minute
	}
	return time.Minute
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // the arguments are valid
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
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
