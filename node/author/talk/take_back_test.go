package talk

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// After a crash or a restore, the log has a take-back that TakeBack did not carry out on this disk.
func TestTakeBackInLogDeletesOwnText(t *testing.T) {
	t.Parallel()
	for name, prune := range map[string]func(*testNode){
		"running": func(n *testNode) { n.runFor(time.Second) },
		"stopped": func(n *testNode) { n.world.check(n.Prune()) },
	} {
		run(t, name, func(t *testing.T, w *world) {
			bob := w.node("bob")
			bob.say(api.SayRequest{Text: "kept"})
			done, err := bob.Say(t.Context(), api.SayRequest{Repo: testRepo, Text: "password"})
			w.check(err)
			_, err = w.Append(bob.me, ledger.Talk{
				Repo:    string(w.Named("alice").ID) + "/app",
				Act:     ledger.TalkTakeBack,
				Entries: []uint64{done.Signed.Entry},
			}.Attest())
			w.check(err)
			prune(bob)
			if stored := len(bob.public.All()); stored != 1 || bob.texts() != "kept" {
				t.Errorf("bob stores %d texts and sees %q, want only the kept one", stored, bob.texts())
			}
		})
	}
}
