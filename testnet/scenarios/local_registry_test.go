package scenarios

import (
	"net/http"
	"os"
	"testing"

	"github.com/opencontainers/go-digest"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// pushLayout pushes an image to the registry of a node.
func pushLayout(t testing.TB, registry, repo, tag string, l *testnet.Layout) {
	t.Helper()
	base := "http://" + registry + "/v2/" + repo
	for d := range l.Blobs {
		b, err := os.ReadFile(l.Path(d))
		if err != nil {
			t.Fatal(err)
		}
		if d != l.Root.Digest {
			fixture.MustRequest(t, http.MethodPost, base+"/blobs/uploads/?digest="+d.String(), "application/octet-stream", b)
		}
	}
	root, err := os.ReadFile(l.Path(l.Root.Digest))
	if err != nil {
		t.Fatal(err)
	}
	fixture.MustRequest(t, http.MethodPut, base+"/manifests/"+tag, l.Root.MediaType, root)
}

func deleteManifest(t testing.TB, registry, repo string, d digest.Digest) {
	t.Helper()
	fixture.MustRequest(t, http.MethodDelete, "http://"+registry+"/v2/"+repo+"/manifests/"+d.String(), "", nil)
}

// pullLayout pulls all of an image through the registry of a node.
func pullLayout(t testing.TB, registry, repo, tag string, l *testnet.Layout) {
	t.Helper()
	base := "http://" + registry + "/v2/" + repo
	if got := digest.FromBytes(fixture.MustRequest(t, http.MethodGet, base+"/manifests/"+tag, "", nil)); got != l.Root.Digest {
		t.Errorf("%s is %s, want %s", tag, got, l.Root.Digest)
	}
	for d := range l.Blobs {
		if d == l.Root.Digest {
			continue
		}
		if got := digest.FromBytes(fixture.MustRequest(t, http.MethodGet, base+"/blobs/"+d.String(), "", nil)); got != d {
			t.Errorf("%s is %s", d, got)
		}
	}
}
