package bandwidth

import (
	"encoding/json"
	"errors"
	"log/slog"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// User overrides survive a restart and keep their expiry.
func TestOverrideSurvivesRestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{Limits: swarmdefs.Limits{Rates: swarmdefs.Rates{Upload: 20 * mb, Download: 9 * mb}}, Kept: new(kv.Mem)}
		first, _ := start(t, cfg)
		change := upTo(5 * mb)
		change.Classes = map[string]swarmdefs.Rates{"client": {Upload: mb}}
		set(t, first, api.LimitsRequest{LimitsChange: change, Pause: true, For: time.Hour})

		second, f := start(t, cfg)
		if s := second.Status(); s.Upload != 5*mb || s.Download != 9*mb || s.Classes[swarmdefs.Client].Upload != mb || !s.Changed || !s.Paused || s.PausedBy != ByCommand {
			t.Errorf("after a start: %+v", s)
		}
		time.Sleep(time.Hour)
		expect(t, f, "when the pause is over", 5*mb, false)
		third, f := start(t, cfg)
		expect(t, f, "after a start then", 5*mb, false)
		set(t, third, api.LimitsRequest{Reset: true})
		_, f = start(t, cfg)
		expect(t, f, "after a reset and a start", 20*mb, false)
	})
}

type fullDisk struct{ kv.Mem }

func (*fullDisk) Update(func(kv.Txn) error) error { return syscall.ENOSPC }

func TestLimitsHoldOnAFullDisk(t *testing.T) {
	t.Parallel()
	f := &fake{}
	g, err := New(Config{Kept: new(fullDisk)}, f, nil, slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	if err := g.Set(api.LimitsRequest{LimitsChange: upTo(mb)}); !errors.Is(err, api.ErrNotKept) || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("said with a full disk: %v", err)
	}
	if up, _ := f.says(); up != mb {
		t.Errorf("upload %d holds", up)
	}
}

func TestUnreadableLimitsAreLeft(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "{", `{"change":{"upload":1}}`, `{"change":{"classes":{"wan":{}}}}`} {
		kept := new(kv.Mem)
		if err := kept.Update(func(tx kv.Txn) error { return tx.Set(overrideKey, []byte(text)) }); err != nil {
			t.Fatal(err)
		}
		g, err := New(Config{Kept: kept}, &fake{}, nil, slog.New(slog.NewTextHandler(t.Output(), nil)))
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if s := g.Status(); s.Changed || s.Paused {
			t.Errorf("%q: %+v", text, s)
		}
	}
}

// Stored overrides round-trip through encoding and parsing.
func FuzzSaid(f *testing.F) {
	f.Add([]byte(`{"change":{"upload":5000000},"hold":{"paused":true,"until":"2026-12-18T12:00:00Z"}}`))
	f.Add([]byte(`{"change":{"classes":{"lan":{"upload":0,"download":20000}},"limit_lan":true}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := parseOverride(b)
		if err != nil {
			return
		}
		out, err := json.Marshal(s)
		if err != nil {
			t.Fatal(err)
		}
		again, err := parseOverride(out)
		if err != nil {
			t.Fatalf("%s: %v", out, err)
		}
		if out2, _ := json.Marshal(again); !cmp.Equal(out, out2) {
			t.Errorf("%s became %s", out, out2)
		}
	})
}
