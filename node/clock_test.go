package node

import (
	"log/slog"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/store"
)

// If the clock jumped between two runs, the node and its services treat the jump as possible skew.
func TestClockAtTheNextStart(t *testing.T) {
	t.Parallel()
	cfg := Config{Home: t.TempDir(), Network: "test"}
	open := func() *Node {
		t.Helper()
		n, err := OpenOffline(cfg, slog.New(slog.NewTextHandler(t.Output(), nil)))
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	if err := open().Close(); err != nil {
		t.Fatal(err)
	}
	s, err := store.OpenSmall(cfg.DBDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	err = s.Storage().Update(func(tx kv.Txn) error {
		if b, err := tx.Get("clock"); err != nil || len(b) == 0 {
			t.Errorf("the time is not written down: %q, %v", b, err)
		}
		return tx.Set("clock", []byte(`{"believed":"`+time.Now().AddDate(-2, 0, 0).UTC().Format(time.RFC3339)+`"}`))
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	n := open()
	defer n.Close()
	if d := n.primary.Clock.Skew(); d < 700*24*time.Hour || time.Since(n.primary.SafeNow()) < 700*24*time.Hour {
		t.Errorf("%v are in doubt", d)
	}
	head, err := n.primary.Ledger.Head(n.primary.Me.ID)
	if err != nil {
		t.Fatal(err)
	}
	asked := time.Now().Unix()
	sig, err := n.primary.Witness.AddCheckpoint(t.Context(), witness.Request{Checkpoint: head.Checkpoint})
	if at, _ := note.Time(sig); err != nil || at < asked {
		t.Errorf("asked at %d, the witness signed %d: %v", asked, at, err)
	}
}
