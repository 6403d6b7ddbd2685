package signatures

import (
	"errors"
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/cache/pulled"
)

func TestCachedImagesKeepTheirSignatures(t *testing.T) {
	t.Parallel()
	name := func(i int) string { return fmt.Sprintf("quay.io/app@sha256:%064d", i) }
	err := new(kv.Mem).Update(func(tx kv.Txn) (err error) {
		for i := range maxSignatureRecords + 1 {
			err = errors.Join(err, tx.Set(signatureKey+name(i), []byte("x")))
		}
		err = errors.Join(err, tx.Set(pulled.ImageKey+name(0), []byte("x")), evictSignatureRecords(tx))
		_, cached := tx.Get(signatureKey + name(0))
		if _, other := tx.Get(signatureKey + name(1)); other == nil {
			t.Error("nothing was evicted")
		}
		return errors.Join(err, cached)
	})
	if err != nil {
		t.Fatal(err)
	}
}
