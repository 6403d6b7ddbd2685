package forward

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Environment of a child process: where its data are, and whom it tells.
const (
	childDir = "FORWARD_TEST_DIR"
	childURL = "FORWARD_TEST_URL"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(childDir); dir != "" {
		if err := child(dir, os.Getenv(childURL)); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// machine opens the data of a machine, with an endpoint.
func machine(dir, url string) (*store.Store, *journal.Journal, *Service, error) {
	log := slog.New(slog.DiscardHandler)
	st, err := store.OpenSmall(filepath.Join(dir, "db"), log)
	if err != nil {
		return nil, nil, nil, err
	}
	j, err := journal.Open(journal.Config{
		Dir: filepath.Join(dir, "journal"), Origin: "test/l/me", Notes: st.Storage(), MaySign: func() error { return nil }, Signer: signer, Log: log,
	})
	if err != nil {
		return nil, nil, nil, err
	}
	s, err := New(Config{
		Journal: j, Endpoints: []Endpoint{{Name: "parent", URL: url, Backoff: quick}}, Source: "test/l/me", Signer: signer, Places: st.Storage(), Log: log,
	})
	return st, j, s, err
}

// child is a machine on which things happen. It prints each event that is durable.
func child(dir, url string) error {
	_, j, s, err := machine(dir, url)
	if err != nil {
		return err
	}
	go func() { _ = s.Run(context.Background()) }()
	for i := 0; ; i++ {
		name := fmt.Sprintf("%d-%d", os.Getpid(), i)
		if err := j.Append(context.Background(), []runs.Event{{At: time.Now(), Kind: runs.Container, Action: runs.Start, Name: name}}); err != nil {
			return err
		}
		fmt.Println(name)
	}
}

// A node killed between sending a batch and saving its cursor sends the batch again. Nothing is lost or reordered, and
// duplicates have the same IDs.
func TestKilledBetweenSendingAndNoting(t *testing.T) {
	t.Parallel()
	rounds := 8
	if !testenv.Nightly() {
		rounds = 3
	}
	var victim atomic.Pointer[os.Process]
	r := newReceiver(t, func(n int, _ []byte) int {
		if p := victim.Load(); p != nil && n%5 == 0 {
			_ = p.Kill()
		}
		return 200
	})
	dir := t.TempDir()
	var durable []string
	for range rounds {
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), childDir+"="+dir, childURL+"="+r.URL)
		cmd.Stderr = t.Output()
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		r.mu.Lock() // nothing is received before it is known whom to kill
		err = cmd.Start()
		victim.Store(cmd.Process)
		r.mu.Unlock()
		if err != nil {
			t.Fatal(err)
		}
		for lines := bufio.NewScanner(out); lines.Scan(); {
			durable = append(durable, lines.Text())
		}
		if err := cmd.Wait(); err == nil {
			t.Fatal("the process ended by itself")
		}
	}
	victim.Store(nil)
	st, j, s, err := machine(dir, r.URL)
	if err != nil {
		t.Fatal(err)
	}
	stop := running(t, s)
	await(t, "the rest to be told", func() bool { return s.Stats()[0].Behind == 0 })
	stop()
	if err := errors.Join(j.Close(), st.Close()); err != nil {
		t.Error(err)
	}
	checkTold(t, r, durable)
}

func checkTold(t *testing.T, r *receiver, durable []string) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	seen := map[string]string{}
	at, twice := 0, 0
	for _, e := range r.got {
		if name, ok := seen[e.ID]; ok {
			if twice++; name != e.Data.Name {
				t.Errorf("%s is %s and %s", e.ID, name, e.Data.Name)
			}
			continue
		}
		seen[e.ID] = e.Data.Name
		if at < len(durable) && e.Data.Name == durable[at] { // others were durable and not printed
			at++
		}
	}
	if twice == 0 || at != len(durable) {
		t.Errorf("%d came twice; of %d durable events %d came in their order", twice, len(durable), at)
	}
}
