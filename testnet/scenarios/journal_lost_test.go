package scenarios

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A copy still gives a proof after the author has replaced the lost host's keys, and refuses those keys.
func TestJournalCopyOutlivesTheKeys(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, keeper, web, _ := copying(t)
		write(t, web, 0, 10)
		awaitCopy(t, keeper, "web", 10, "")
		byOldKey, err := web.Primary().Journal.Checkpoint(10)
		wantNoError(t, err)
		web.Stop()
		restoreTo(t, web, web.Backup()).Start()
		join(keeper, web)
		wantNoError(t, onlyError(web.Primary().Signer.Restoration.NobodyElse(t.Context())))
		wantNoError(t, onlyError(web.Primary().Actions.Keys.RotateKeys(t.Context())))
		prove := func() api.ProvedStretch {
			req := api.StretchRequest{Host: "web", Since: time.Unix(1, 0)}
			res, err := fixture.APIOf(keeper).ProveStretch(t.Context(), req)
			wantNoError(t, err)
			all, err := journal.CheckStretch([]byte(res.Proof), nil)
			wantNoError(t, err)
			return all[0]
		}
		testnet.Await(t, "the proof to report the new keys", func() bool { return prove().KeysReplacedBy > 0 })

		heartbeat := fmt.Appendf(nil, `{"checkpoint":%q,"first":10}`, byOldKey)
		res, err := web.Primary().Host.Request(t.Context(), keeper.ID(), "journal-copy", heartbeat)
		if err != nil || !strings.Contains(string(res), `"wrong":"unheard"`) {
			t.Errorf("a checkpoint by the old key got %s, %v", res, err)
		}
		keeper.Restart()
		if got := prove(); len(got.Entries) != 10 || got.KeysReplacedBy == 0 {
			t.Errorf("got %+v, want the 10 entries from before the rotation", got)
		}
	})
}
