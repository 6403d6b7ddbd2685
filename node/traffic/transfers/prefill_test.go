package transfers

import (
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

func TestPrefill(t *testing.T) {
	t.Parallel()
	d := digest.FromString("layer")
	for name, tt := range map[string]struct {
		before   string // the partial file
		scope    access.Scope
		isLocked bool
		verified blobfetch.Set // of a paused download
		want     string
		missing  blobfetch.Set
	}{
		"no download yet": {want: "\x00\x00xxxx", missing: blobfetch.Set{{To: 2}, {From: 6, To: 8}}},
		"an earlier one":  {before: "abcdefgh", scope: access.Public, want: "abxxxxgh"},
		"a private one":   {before: "abcdefgh", scope: access.NodeLogin, want: "\x00\x00xxxx"},
		"a running one":   {before: "abcd", scope: access.Public, isLocked: true, want: "abcd"},
		"a paused one": {
			before: "abcd", scope: access.Public, isLocked: true, verified: blobfetch.Set{{To: 4}},
			want: "abcdxx", missing: blobfetch.Set{{From: 6, To: 8}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			files, err := blobs.Open(t.TempDir())
			origins, loadErr := access.LoadOrigins(&kv.Mem{}, false)
			if tt.before != "" {
				err = errors.Join(err, os.WriteFile(files.Partial(d), []byte(tt.before), 0o600),
					origins.AddToPartial(d, access.Origin{Source: access.FromRegistry, Scope: tt.scope}))
			}
			if err != nil || loadErr != nil {
				t.Fatal(err, loadErr)
			}
			x := &Transfers{deps: Deps{Blobs: files}, Origins: origins}
			p := x.OpenPrefill(d, 8)
			if tt.isLocked {
				x.BlobLock.TryLock(d.String())
			}
			if tt.verified != nil {
				x.AllowPrefill(d, tt.verified)
			}
			err = p.Put([]byte("xxxx"), 2)
			if got, _ := os.ReadFile(files.Partial(d)); string(got) != tt.want {
				t.Errorf("the file has %q, want %q (%v)", got, tt.want, err)
			}
			if got, ok := p.Get(blobfetch.Range{From: 2, To: 6}); ok != (err == nil) || ok && string(got) != tt.want[2:6] {
				t.Errorf("Get = %q, %t", got, ok)
			}
			if got := x.AllowPrefill(d, tt.verified)(); !slices.Equal(got, tt.missing) {
				t.Errorf("missing %v, want %v", got, tt.missing)
			}
		})
	}
}
