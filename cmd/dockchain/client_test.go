package main

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
)

// A command waits for another that has the data directory open.
func TestCommandsWaitForLock(t *testing.T) {
	t.Parallel()
	cfg := node.DefaultConfig()
	cfg.Home = t.TempDir()
	n, err := node.OpenOffline(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan int, 1)
	var out, told strings.Builder
	go func() {
		ended <- execute(t.Context(), []string{"--home", cfg.Home, "alias", "ls", "-o", "json"}, newUI(&out, &told), noEnv)
	}()
	select {
	case code := <-ended:
		t.Errorf("it did not wait: exit code %d\n%s", code, told.String())
	case <-time.After(200 * time.Millisecond):
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if code := <-ended; code != 0 || out.String() != "[]\n" {
		t.Errorf("exit code %d, stdout %q\n%s", code, out.String(), told.String())
	}
}

// A starting node waits for a command, such as a monitoring check, to release the data directory. It does not wait for
// another node.
func TestNodeWaitsForACommand(t *testing.T) {
	t.Parallel()
	cfg := node.DefaultConfig()
	cfg.Home = t.TempDir()
	command, err := node.OpenOffline(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	time.AfterFunc(300*time.Millisecond, func() {
		if err := command.Close(); err != nil {
			t.Error(err)
		}
	})
	a := at{t, cfg.Home}
	defer a.runNode()()

	started := time.Now()
	if code, _, stderr := a.sayAt("run"); code == 0 || !strings.Contains(stderr, "data directory is in use") {
		t.Errorf("a second node: exit code %d: %s", code, stderr)
	}
	if took := time.Since(started); took > lockTimeout {
		t.Errorf("a second node waited %s for the first", took)
	}
}
