package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"

	"golang.org/x/sync/errgroup"
)

// A fakeTB implements testing.TB, so that benchmarks can use the test harness outside go test.
type fakeTB struct {
	testing.TB // nil; supplies the methods that the harness never calls

	ctx context.Context

	mu       sync.Mutex
	failures []error  // failures reported so far; guarded by mu
	cleanups []func() // functions registered with Cleanup; guarded by mu
}

// withFakeTB calls run with a fakeTB, runs the registered cleanups, and returns the reported failures.
func withFakeTB(ctx context.Context, run func(testing.TB)) error {
	t := &fakeTB{ctx: ctx}
	ended := make(chan struct{})
	go func() { // Fatal exits this goroutine
		defer close(ended)
		defer t.clean()
		run(t)
	}()
	<-ended
	t.mu.Lock()
	defer t.mu.Unlock()
	return errors.Join(t.failures...)
}

func (t *fakeTB) clean() {
	t.mu.Lock()
	cleanups := t.cleanups
	t.mu.Unlock()
	for _, f := range slices.Backward(cleanups) {
		f()
	}
}

// Helper implements testing.TB, as do the methods below.
func (t *fakeTB) Helper() {}

// Name returns a fixed test name.
func (t *fakeTB) Name() string { return "bench" }

// Context returns the context of the benchmark run.
func (t *fakeTB) Context() context.Context { return t.ctx }

// Cleanup registers f to run at the end, in last-in, first-out order.
func (t *fakeTB) Cleanup(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.cleanups = append(t.cleanups, f)
}

// Failed reports whether a failure has been recorded.
func (t *fakeTB) Failed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.failures) > 0
}

func (t *fakeTB) fail(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failures = append(t.failures, err)
}

// Logf discards the message, unless it follows a failure.
func (t *fakeTB) Logf(format string, args ...any) {
	if t.Failed() {
		t.Errorf(format, args...)
	}
}

// Error records a failure.
func (t *fakeTB) Error(args ...any) { t.fail(errors.New(fmt.Sprint(args...))) }

// Errorf records a formatted failure.
func (t *fakeTB) Errorf(format string, args ...any) { t.fail(fmt.Errorf(format, args...)) }

// Fatal records a failure and exits the calling goroutine.
func (t *fakeTB) Fatal(args ...any) {
	t.Error(args...)
	runtime.Goexit()
}

// Fatalf records a formatted failure and exits the calling goroutine.
func (t *fakeTB) Fatalf(format string, args ...any) {
	t.Errorf(format, args...)
	runtime.Goexit()
}

// tempDirTB adds TempDir to a fakeTB.
type tempDirTB struct {
	testing.TB
	parent string
}

// TempDir returns a new directory, which is removed at the end.
func (t tempDirTB) TempDir() string {
	dir, err := os.MkdirTemp(t.parent, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = removeTree(dir) }) // the rig tries again, and reports errors
	return dir
}

// removeTree is os.RemoveAll for many files. It removes several at once, because each may wait for the disk's discard.
func removeTree(dir string) error {
	var g errgroup.Group
	g.SetLimit(32)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			g.Go(func() error { return os.Remove(path) })
		}
		return err
	})
	return errors.Join(err, g.Wait(), os.RemoveAll(dir))
}
