package authorlog

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestOnlyALastingLagCausesAWarning(t *testing.T) {
	t.Parallel()
	x, author := open(t, authortest.OpenStores(t), fixtureConfig{}), authortest.NewAuthor(t)
	authortest.ImportLog(t, x.Ledger, author)
	head := author.Release(t, "1", authortest.FakeInfohash)
	want := func(when string, isBehind bool) {
		if text := x.Catalog.Behind(author.ID); (text != "") != isBehind {
			t.Errorf("%s: the warning is %q", when, text)
		}
	}
	x.Syncer.expectEntry(head, time.Hour)
	want("while catching up", false)
	x.Syncer.expectEntry(head, 0)
	want("without a grace period", true)
	x.Syncer.expectEntry(head, time.Hour)
	want("after more gossip", true)
	_, err := x.Ledger.Extend(t.Context(), author.ID, 1, [][]byte{head.Entry}, head.Checkpoint)
	must(t, err)
	want("with the whole log", false)
}
