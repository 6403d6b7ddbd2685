package journal

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/reputation/runs"
)

// childDir tells a child process where its journal is.
const childDir = "JOURNAL_TEST_DIR"

func TestMain(m *testing.M) {
	if dir := os.Getenv(childDir); dir != "" {
		if err := child(dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

func childConfig(dir string) Config {
	return Config{
		Dir: dir, Origin: "test/l/me", Notes: &kv.Mem{}, Limits: Limits{Size: 16 << 20}, Log: slog.New(slog.DiscardHandler),
		MaySign: func() error { return nil }, Signer: func() (ledger.Key, error) { return ledgertest.Key(1), nil },
	}
}

// child appends, from several callers, and tells on stdout what is durable.
func child(dir string) error {
	j, err := Open(childConfig(dir))
	if err != nil {
		return err
	}
	var out sync.Mutex
	var wg sync.WaitGroup
	for caller := range 4 {
		wg.Go(func() {
			for i := 0; ; i++ {
				name := fmt.Sprintf("%d-%d-%d", os.Getpid(), caller, i)
				list := make([]runs.Event, 1+i%40)
				for k := range list {
					list[k] = runs.Event{At: time.Now(), Kind: runs.Container, Action: runs.Start, Name: name, ID: strconv.Itoa(k)}
				}
				if err := j.Append(context.Background(), list); err != nil {
					fmt.Fprintln(os.Stderr, err)
					os.Exit(1)
				}
				out.Lock()
				fmt.Println(name, len(list))
				out.Unlock()
			}
		})
	}
	wg.Wait()
	return nil
}

// After a kill at any moment, all acknowledged entries are intact and in order, and appending continues.
func TestKill(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "journal")
	rounds := 20
	if !testenv.Nightly() {
		rounds = 4
	}
	durable := map[string]int{}
	for round := range rounds {
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), childDir+"="+dir)
		cmd.Stderr = t.Output()
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(out)
		for n := 0; lines.Scan(); n++ {
			var name string
			var size int
			if _, err := fmt.Sscan(lines.Text(), &name, &size); err != nil {
				break // cut by the end of the process
			}
			durable[name] = size
			if n == 20+7*round {
				if err := cmd.Process.Kill(); err != nil {
					t.Error(err)
				}
			}
		}
		_ = cmd.Wait() // it was killed
	}
	j, err := Open(childConfig(dir))
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	if _, faults, err := j.Verify(t.Context()); err != nil || len(faults) > 0 {
		t.Errorf("%v, %v", faults, err)
	}
	kept := map[string]int{}
	err = j.Read(t.Context(), 0, func(n uint64, e runs.Event) error {
		if e.Kind == runs.Watch {
			return nil
		}
		if want := strconv.Itoa(kept[e.Name]); e.ID != want {
			t.Errorf("entry %d is part %s of %s, want %s", n, e.ID, e.Name, want)
		}
		kept[e.Name]++
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	missing := 0
	for name, size := range durable {
		if kept[name] != size {
			missing++
		}
	}
	if missing > 0 || len(durable) < 20*rounds || rounds > 10 && len(j.segments) < 2 {
		t.Errorf("%d of %d durable batches are missing", missing, len(durable))
	}
}

// A disk failure loses only the events whose write failed.
func TestDiskFails(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	j := open(t, cfg)
	add(t, j, 0, 100)
	broken, err := os.Open(j.file.Name()) // for reading alone
	if err != nil {
		t.Fatal(err)
	}
	if err := j.file.Close(); err != nil {
		t.Fatal(err)
	}
	j.file = broken
	if err := j.Append(t.Context(), events(500, 600)); err == nil || j.Size() != 100 {
		t.Errorf("written to a disk that takes nothing: %v, %d entries", err, j.Size())
	}
	add(t, j, 100, 150)
	check(t, j, 0, 0, 150)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	check(t, open(t, cfg), 0, 0, 150)
}
