package blobs

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

func TestIsFull(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t)
		check := func(when string, quota int64, want bool) {
			t.Helper()
			if s.SetLimits(Limits{Quota: quota}, nil); s.IsFull() != want {
				t.Errorf("%s: IsFull = %v", when, !want)
			}
		}
		put(t, s, 1, 600)
		check("at the quota", 600, true)
		check("below the quota", 1000, false)
		stream := io.MultiReader(bytes.NewReader(content(2, 300)), bytes.NewReader(content(3, 300)))
		if _, _, err := s.Ingest(t.Context(), digest.SHA256, stream); !errors.Is(err, api.ErrStorageQuota) {
			t.Fatalf("Ingest: %v, want ErrQuota", err)
		}
		check("after a refusal", 1000, true)
		put(t, s, 4, 10)
		check("after a small write", 1000, true)
		check("with enough space", 1210, false)
		check("with one byte less", 1209, true)
		time.Sleep(refusalTTL)
		check("an hour later", 1000, false)
	})
}
