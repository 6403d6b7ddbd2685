package retention

import (
	"fmt"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// met is a network with so many peers.
type met struct {
	peers.Network
	peers int
}

func (met) IsOnline() bool { return true }

func (m met) Connected() []peer.ID { return make([]peer.ID, m.peers) }

// clockOff is a clock that is wrong, or not.
type clockOff bool

func (off clockOff) IsOff() bool      { return bool(off) }
func (clockOff) Doubt() time.Duration { return 0 }
func (clockOff) Heard(time.Time)      {}

// A fetch retries after transient errors (full disk, no peers, wrong clock), and fails on permanent ones.
func TestTransientFetchErrors(t *testing.T) {
	t.Parallel()
	unseen := &api.RejectedError{Verdict: ledger.Verdict{Reasons: []ledger.Reason{{Rule: ledger.RuleWitnessed}}}}
	for name, c := range map[string]struct {
		err   error
		peers int
		off   clockOff
		want  bool
	}{
		"full disk":                     {fmt.Errorf("storing: %w", api.ErrNoSpace), 3, false, true},
		"full disk, as the store says":  {api.SpaceError(api.ErrDiskFull), 3, false, true},
		"full quota":                    {api.ErrStorageQuota, 3, false, true},
		"nobody has it":                 {api.ErrNotFound, 3, false, false},
		"nobody is there":               {api.ErrNotFound, 0, false, true},
		"too few witnesses":             {unseen, 3, false, false},
		"witnesses, by a clock of 1970": {unseen, 3, true, true},
		"revoked":                       {ledger.ErrRevoked, 3, true, false},
	} {
		deps := FetchesDeps{Net: met{peers: c.peers}, Clock: clock.Source{Tracker: c.off}}
		if got := (&Fetches{deps: deps}).isTransient(c.err); got != c.want {
			t.Errorf("%s: it waits %v, want %v", name, got, c.want)
		}
	}
}
