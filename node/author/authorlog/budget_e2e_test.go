//go:build e2e && unix

package authorlog

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/store"
)

// The estimate covers the files of long and of short logs, and eviction shrinks the files.
func TestDiskEstimateCoversFiles(t *testing.T) {
	for _, c := range []struct{ logs, releases int }{{60, 100}, {1500, 1}} {
		dir, stores := t.TempDir(), authortest.OpenStores(t)
		db, err := store.OpenSmall(dir, authortest.DiscardLogger)
		must(t, err)
		t.Cleanup(func() { must(t, db.Close()) })
		stores.Store, stores.Ledger = db, ledger.New(db.Ledgers(), "public")
		for i := range c.logs {
			a := authortest.NewAuthor(t)
			for n := range c.releases {
				r := ledgertest.Release(fmt.Sprint("app", i, "-", n/20), fmt.Sprint(n), n)
				r.Image.Digest = digest.FromString(fmt.Sprint(i, n))
				r.Infohash = digest.FromString(string(r.Image.Digest)).Encoded()[:40]
				_, err := ledgertest.AppendRelease(t.Context(), a.Ledger, a.ID, a.Key, r)
				must(t, err)
			}
			authortest.ImportLog(t, stores.Ledger, a)
		}
		x := start(t, stores, fixtureConfig{Budget: 1})
		_, err = x.Catalog.CatchUp(t.Context(), nil)
		must(t, err)
		x.Quotas.FlushUsage()
		must(t, db.Reclaim(t.Context()))

		// The index is left out here, because the node measures what it takes beyond its estimate.
		l := x.Quotas.Limits()
		estimate := diskEstimate(l.Authors, l.Entries, l.Bytes) - l.Entries*indexPerEntry
		before := allocated(t, filepath.Join(dir, "records"))
		must(t, x.Quotas.trim(t.Context()))
		must(t, db.Reclaim(t.Context()))
		after := allocated(t, filepath.Join(dir, "records"))
		t.Logf("%+v: estimated %d bytes, used %d, after eviction %d", c, estimate, before, after)
		if before > estimate || after > before/4 {
			t.Fail()
		}
	}
}

// allocated returns the disk usage of the files below dir.
func allocated(t *testing.T, dir string) (size int64) {
	t.Helper()
	must(t, filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil { // else a compaction has just removed the file
			size += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		return nil
	}))
	return size
}
