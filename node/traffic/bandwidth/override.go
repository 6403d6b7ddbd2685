package bandwidth

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// override holds the user's runtime changes to the limits. It is stored as JSON:
//
//	{"change":{"upload":5000000},"hold":{"paused":true,"until":"2026-12-18T12:00:00Z"}}
type override struct {
	Change api.LimitsChange `json:"change"`
	Hold   *pauseOverride   `json:"hold,omitempty"`
}

// A pauseOverride is a pause or resume by the user, which takes precedence over the schedule.
type pauseOverride struct {
	Paused bool      `json:"paused"`
	Until  time.Time `json:"until,omitzero"` // when the user's pause or resume expires; zero means never
}

// overrideKey is the database key under which the user's runtime changes to the bandwidth limits are saved.
const overrideKey = "said"

func parseOverride(b []byte) (s override, err error) {
	if err := json.Unmarshal(b, &s); err != nil {
		return override{}, err
	}
	if err := validateChange(s.Change); err != nil {
		return override{}, err
	}
	return s, nil
}

// load reads the user's saved changes to the bandwidth limits from the database.
func (g *Governor) load() error {
	if g.cfg.Kept == nil {
		return nil
	}
	var b []byte
	err := g.cfg.Kept.View(func(tx kv.Txn) (err error) {
		b, err = tx.Get(overrideKey)
		return err
	})
	if errors.Is(err, kv.ErrNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("reading the limits that were set: %w", err)
	}
	if g.override, err = parseOverride(b); err != nil {
		g.log.Warn("saved limits are unreadable; the configuration applies", "err", err)
	}
	return nil
}

func (g *Governor) save() error {
	if g.cfg.Kept == nil {
		return nil
	}
	b, err := json.Marshal(g.override)
	if err != nil {
		return err
	}
	if err := kv.MakeRoom(g.cfg.Kept, func(tx kv.Txn) error { return tx.Set(overrideKey, b) }); err != nil {
		return fmt.Errorf("%w: %w", api.ErrNotKept, err)
	}
	return nil
}
