package scenarios

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"

	"github.com/dockchains/dockchain/ledger/cosign"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Under a rule, signatures are served if their image is. Attached images are not, even if they pose as signatures.
func TestAttachmentsFollowSubject(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		alice, user := net.Node(0), fixture.Trust(t, net.Node(1), nil)
		sign := trustCosignKey(t, user.Node, "ci")
		p := alice.Publish("app:1", fixture.TinyImage(1))
		name, tag := p.Author+"/app", strings.Replace(p.Digest, ":", "-", 1)
		source, served := fixture.RepoAt(t, alice, "me/app"), fixture.RepoAt(t, user.Node, name).Repo
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		// want checks the status for img's layer and manifest. The layer is first, as for a client that has the manifest.
		want := func(status int, img v1.Image) {
			t.Helper()
			m, manifestErr := img.Manifest()
			d, err := img.Digest()
			must(errors.Join(manifestErr, err))
			fixture.WantRegistryResponse(t, user.Node, name+"/blobs/"+m.Layers[0].Digest.String(), status)
			fixture.WantRegistryResponse(t, user.Node, name+"/manifests/"+d.String(), status)
		}

		pushSimpleSignature(t, source, p.Digest, p.Digest, sign)
		pushBundleSignature(t, source, p.Digest, sign)
		bundle, err := remote.Image(source.Repo.Tag("bundle"))
		must(err)
		subject, err := remote.Image(source.Repo.Tag("1"))
		must(err)
		attached := source.Attach(subject)
		disguised, err := mutate.AppendLayers(empty.Image, static.NewLayer(fixture.TarLayer(t, 100, ""), cosign.SimpleType))
		must(err)
		must(remote.Write(source.Repo.Tag(tag+".att"), disguised))
		alice.Publish("app:1", fixture.TinyImage(1))
		last := alice.Publish("other:1", fixture.TinyImage(2))
		user.AwaitSearch("other", last.Digest)
		user.Fetch(name + ":" + tag)
		user.Require(1, name)

		simple, err := remote.Image(served.Tag(tag + ".sig"))
		must(err)
		fixture.WantRegistryResponse(t, user.Node, name+"/manifests/"+tag, http.StatusOK)
		fixture.WantRegistryResponse(t, user.Node, name+"/manifests/"+tag+".att", http.StatusForbidden)
		want(http.StatusOK, simple)
		want(http.StatusOK, bundle)
		want(http.StatusForbidden, attached)
		want(http.StatusForbidden, disguised)

		trustCosignKey(t, user.Node, "qa")
		user.Require(2, name)
		want(http.StatusForbidden, simple)
		want(http.StatusForbidden, bundle)
	})
}

// A client that remembers the platform manifest of an allowed release requests only the index and the layers.
func TestSkippedManifestOfRelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		user := fixture.Trust(t, net.Node(1), map[string]*testnet.Node{"alice": net.Node(0)})
		layout := fixture.MultiPlatformImage(1).Lay(t)
		name := net.Node(0).PublishLayout("app:1", layout).Author + "/app"
		user.Require(1, name)
		user.AwaitPull("the index", name+":1")
		_, layer := fixture.PlatformDigests(t, layout, "arm64")
		fixture.WantRegistryResponse(t, user.Node, name+"/blobs/"+layer.String(), http.StatusOK)
	})
}
