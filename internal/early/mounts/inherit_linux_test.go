package mounts

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"
)

// The upper layer has a dangling link, so containerd inherits from the lower one.
func TestFindDirDuringRenames(t *testing.T) {
	upper, lower, other := t.TempDir(), t.TempDir(), t.TempDir()
	err := errors.Join(os.Mkdir(upper+"/a", 0o700), os.Symlink("../a/../a/missing", upper+"/a/dir"),
		os.MkdirAll(lower+"/a/dir", 0o700), os.Mkdir(other+"/x", 0o700))
	if err != nil {
		t.Fatal(err)
	}
	var renames sync.WaitGroup
	defer renames.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	renames.Go(func() {
		for from, to := other+"/x", other+"/y"; ctx.Err() == nil; from, to = to, from {
			_ = os.Rename(from, to)
		}
	})
	for i := range 10_000 {
		if h, err := findDir([]string{upper, lower}, "a/dir"); h == nil {
			t.Fatalf("attempt %d finds no directory: %v", i, err)
		}
	}
}
