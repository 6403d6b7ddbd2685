package guests

import (
	"bytes"
	"encoding/pem"
	"errors"
	"path/filepath"
	"testing"

	"golang.org/x/crypto/acme/autocert"

	"github.com/dockchains/dockchain/node/store/damage/damagetest"
)

func TestDamagedCertificateIsMissing(t *testing.T) {
	dir, key := t.TempDir(), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: make([]byte, 121)})
	c := checkedCache{autocert.DirCache(dir)}
	for _, way := range damagetest.Ways() {
		for _, writer := range []autocert.Cache{c.DirCache, c} { // an earlier release, and this one
			if err := writer.Put(t.Context(), "key", key); err != nil {
				t.Fatal(err)
			}
			if got, err := c.Get(t.Context(), "key"); !bytes.Equal(got, key) {
				t.Fatalf("intact, from %T: got %q, %v", writer, got, err)
			}
		}
		damagetest.Apply(t, way, filepath.Join(dir, "key"))
		if _, err := c.Get(t.Context(), "key"); !errors.Is(err, autocert.ErrCacheMiss) {
			t.Errorf("%s: got %v, want a miss", way, err)
		}
	}
}
