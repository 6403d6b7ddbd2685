package blobs

import (
	"bytes"
	"errors"
	"math"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
)

func TestBudget(t *testing.T) {
	t.Parallel()
	const mb = 1 << 20
	for name, c := range map[string]struct {
		free, expect, written, write int64 // 100 must stay free
		stored                       int   // small blobs; the reserve takes two
		isDone, fits                 bool
	}{
		"above the threshold":       {free: 150, write: 50, fits: true},
		"below the threshold":       {free: 150, write: 51},
		"beside a pull":             {free: 150, expect: 30, write: 20, fits: true},
		"in the way of a pull":      {free: 150, expect: 30, write: 21},
		"a pull counts once":        {free: 150, expect: 30, written: 25, write: 20, fits: true},
		"its rest still counts":     {free: 150, expect: 30, written: 25, write: 21},
		"it writes more":            {free: 150, expect: 30, written: 40, write: 11},
		"it has written less":       {free: 150, expect: 30, written: 5, isDone: true, write: 45, fits: true},
		"others free space":         {free: 150, expect: 30, written: -10, write: 30, fits: true},
		"own blobs are not its":     {free: 150, expect: 30, stored: 2, write: 19},
		"a false size":              {free: 150, expect: math.MaxInt64 / mb, write: 2},
		"the reserve":               {free: 50, expect: 500, stored: 1, write: 1, fits: true},
		"the reserve is used up":    {free: 50, stored: 2, write: 1},
		"too large for the reserve": {free: 50, write: 2},
		"the database's last bytes": {free: 4, write: 1},
	} {
		s, err := Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		s.spaceOf = func(string) (filesys.Space, error) {
			return filesys.Space{Free: uint64(c.free*mb - s.bytes), Size: 1000 * mb}, nil
		}
		s.SetLimits(Limits{KeepFree: 100 * mb, SmallReserve: 2 * mb}, nil)
		done := s.Expect(c.expect * mb)
		for i := range c.stored {
			if _, _, err := s.Ingest(t.Context(), digest.SHA256, bytes.NewReader(bytes.Repeat([]byte{byte(i)}, mb))); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
		c.free -= c.written
		if c.isDone {
			done()
		}
		_, err = s.Reserve(t.Context(), []Want{{digest.FromString(name), c.write * mb}})
		if errors.Is(err, api.ErrDiskFull) == c.fits {
			t.Errorf("%s: Reserve: %v", name, err)
		}
	}
}
