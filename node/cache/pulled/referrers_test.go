package pulled

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

func TestTrimReferrersSparesCachedImages(t *testing.T) {
	t.Parallel()
	records := authortest.OpenStores(t).Store.Upstream()
	name := func(i int) string { return "quay.io/org/app@" + digest.FromString(strconv.Itoa(i)).String() }
	err := records.Update(func(tx kv.Txn) error {
		for i := range 5 {
			rec := ReferrersRecord{Updated: time.Unix(int64(i), 0), NotFound: true}
			if err := tx.Set(referrersKey+name(i), peers.Encode(rec)); err != nil {
				return err
			}
		}
		return tx.Set(ImageKey+name(0), []byte("{}"))
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := trimReferrers(records, 2); err != nil {
		t.Fatal(err)
	}
	var kept []int
	err = records.View(func(tx kv.Txn) error {
		for i := range 5 {
			if _, err := tx.Get(referrersKey + name(i)); err == nil {
				kept = append(kept, i)
			}
		}
		return nil
	})
	if want := []int{0, 3, 4}; err != nil || !slices.Equal(kept, want) {
		t.Errorf("kept the records %v, %v; want %v", kept, err, want)
	}
}
