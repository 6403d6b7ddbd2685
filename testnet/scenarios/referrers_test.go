package scenarios

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Signatures and SBOMs attached to an image, to its platforms or to each other reach nodes that fetch the image, even
// if they are added later.
func TestReferrersTravel(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		a, b := net.Node(0), net.Node(1)
		author, err := a.Primary().Signer.Author(t.Context(), "me")
		if err != nil {
			t.Fatal(err)
		}
		mine, theirs := fixture.RepoAt(t, a, "me/app"), fixture.RepoAt(t, b, author.Author+"/app")

		img, err := random.Index(64, 1, 2)
		if err != nil {
			t.Fatal(err)
		}
		if err := remote.WriteIndex(mine.Repo.Tag("1"), img); err != nil {
			t.Fatal(err)
		}
		list, err := img.IndexManifest()
		if err != nil {
			t.Fatal(err)
		}
		platform, err := img.Image(list.Manifests[1].Digest)
		if err != nil {
			t.Fatal(err)
		}
		signature, sbom := mine.Attach(img), mine.Attach(platform)
		signed := mine.Attach(sbom)
		root, err := img.Digest()
		if err != nil {
			t.Fatal(err)
		}
		cosign := mine.Repo.Tag(strings.Replace(root.String(), ":", "-", 1) + ".sig")
		if err := remote.Write(cosign, mine.Image()); err != nil {
			t.Fatal(err)
		}
		publish := func(existed bool, referrers int) {
			t.Helper()
			p, err := a.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: "blobs:" + root.String(), As: "me/app:1"}, nil)
			if err != nil || p.Existed != existed || p.Referrers != referrers {
				t.Fatalf("published %+v %v, want %d referrers", p, err, referrers)
			}
		}
		publish(false, 4)
		b.AwaitSearch("app", root.String())
		theirs.AwaitReferrers(img, signature)
		theirs.AwaitReferrers(platform, sbom)
		theirs.AwaitReferrers(sbom, signed)
		theirs.AwaitReferrers(signed)
		if _, err := remote.Get(theirs.Repo.Tag(cosign.TagStr())); err != nil {
			t.Errorf("cosign's signature: %v", err)
		}

		if p := pin(t, b, api.PinRequest{Target: author.Author + "/app", Follow: true}); p.Digest != root.String() {
			t.Errorf("pinned %+v", p)
		}

		later := mine.Attach(img)
		publish(true, 5)
		theirs.AwaitReferrers(img, signature, later)

		on := true
		if _, err := a.Primary().Registry.SetRepo(t.Context(), "me/app", api.RepositorySettings{PublishOnPush: &on}); err != nil {
			t.Fatal(err)
		}
		last := mine.Attach(img)
		theirs.AwaitReferrers(img, signature, later, last)

		d, err := later.Digest()
		if err == nil {
			err = remote.Delete(mine.Repo.Digest(d.String()))
		}
		if err != nil {
			t.Fatal(err)
		}
		mine.AwaitReferrers(img, signature, last)
		publish(true, 5)
		theirs.AwaitReferrers(img, signature, last)

		if err := a.Primary().Registry.RemoveRepo(t.Context(), "me/app"); err != nil {
			t.Fatal(err)
		}
		mine.AwaitReferrers(img, signature, last)
		publish(true, 0)
		theirs.AwaitReferrers(img, signature, last)

		// Who follows the repository has its newest image, not its newest signature.
		if p := pin(t, b, api.PinRequest{Target: author.Author + "/app", Follow: true}); p.Digest != root.String() {
			t.Errorf("pinned after new signatures: %+v", p)
		}
	})
}

// The referrers of an unknown author's image cannot be listed.
func TestReferrersOfStrangers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		stranger := testnet.NewAuthor(t)
		url := "http://" + n.Addresses().Registry + "/v2/" + string(stranger.ID) + "/app/referrers/sha256:" + strings.Repeat("0", 64)
		res, err := http.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		if err := res.Body.Close(); err != nil || res.StatusCode != http.StatusNotFound {
			t.Errorf("%s is %s, %v", url, res.Status, err)
		}
	})
}
