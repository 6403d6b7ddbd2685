package scenarios

import (
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An image's upstream signatures are published with it, including those added later upstream or locally.
func TestSignaturesArePublished(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		s := sim.NewServer(t, fixture.NewMemoryRegistry(registry.WithReferrersSupport(true)))
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		a, b := net.Node(0), net.Node(1)
		author, err := a.Primary().Signer.Author(t.Context(), "me")
		if err != nil {
			t.Fatal(err)
		}
		source := strings.TrimPrefix(s.URL, "http://") + "/org/app"
		repo, err := name.NewRepository(source, name.Insecure)
		if err != nil {
			t.Fatal(err)
		}
		there, mine, theirs := fixture.NewRepo(t, repo), fixture.RepoAt(t, a, "me/app"), fixture.RepoAt(t, b, author.Author+"/app")
		img, err := random.Index(64, 1, 2)
		if err == nil {
			err = remote.WriteIndex(repo.Tag("1"), img)
		}
		if err != nil {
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
		signature, sbom := there.Attach(img), there.Attach(platform)
		root, err := img.Digest()
		if err != nil {
			t.Fatal(err)
		}
		cosign := strings.Replace(root.String(), ":", "-", 1) + ".sig"
		if err := remote.Write(repo.Tag(cosign), there.Image()); err != nil {
			t.Fatal(err)
		}
		publish := func(existed bool, referrers int) {
			t.Helper()
			p, err := a.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: "docker://" + source + ":1", As: "me/app:1"}, nil)
			if err != nil || p.Existed != existed || p.Referrers != referrers {
				t.Fatalf("published %+v %v, want %d referrers", p, err, referrers)
			}
		}
		publish(false, 3)
		b.AwaitSearch("app", root.String())
		theirs.AwaitReferrers(img, signature)
		theirs.AwaitReferrers(platform, sbom)
		if _, err := remote.Get(theirs.Repo.Tag(cosign)); err != nil {
			t.Errorf("cosign's signature: %v", err)
		}

		// Both have another signature in the old form now, under one tag. The published one stays.
		for _, at := range []fixture.Repo{there, mine} {
			if err := remote.Write(at.Repo.Tag(cosign), at.Image()); err != nil {
				t.Fatal(err)
			}
		}
		later := there.Attach(img)
		publish(true, 4)
		theirs.AwaitReferrers(img, signature, later)
		testnet.Await(t, "all signatures of the old form", func() bool {
			all, err := remote.Image(theirs.Repo.Tag(cosign))
			if err != nil {
				return false
			}
			layers, err := all.Layers()
			return err == nil && len(layers) == 3
		})
	})
}
