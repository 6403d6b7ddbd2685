package mounts

import (
	"context"
	"errors"
	"os"
	"strings"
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

func TestFindDirResolvesLinksAsContainerd(t *testing.T) {
	outside := t.TempDir()
	for target, isFound := range map[string]bool{
		"/real":                    true,
		"../../real":               true,
		"missing/../real":          true,
		"..":                       true,
		"../link":                  false,
		"file":                     false,
		"file/below":               false,
		outside:                    false,
		"../../../../.." + outside: false,
	} {
		layer := t.TempDir()
		err := errors.Join(os.Mkdir(layer+"/real", 0o700), os.WriteFile(layer+"/file", nil, 0o600),
			os.Symlink(target, layer+"/link"))
		if err != nil {
			t.Fatal(err)
		}
		if h, err := findDir([]string{layer}, "link"); err != nil || (h != nil) != isFound {
			t.Errorf("a link to %s gives %v, %v", target, h, err)
		}
	}
}

func TestFindDirErrorNamesDirectory(t *testing.T) {
	name := strings.Repeat("long", 100)
	if _, err := findDir([]string{t.TempDir()}, name); err == nil || !strings.Contains(err.Error(), name) {
		t.Errorf("the error is %v", err)
	}
}
