package main_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// pushed is what a client pushes to a repository, with crane's library.
type pushed struct {
	t    *testing.T
	repo name.Repository
}

func repoAt(t *testing.T, n *testnet.Node, path string) pushed {
	t.Helper()
	repo, err := name.NewRepository(n.Addresses().Registry+"/"+path, name.Insecure)
	if err != nil {
		t.Fatal(err)
	}
	return pushed{t, repo}
}

// attach pushes something that refers to a manifest.
func (p pushed) attach(to partial.Describable) v1.Image {
	p.t.Helper()
	subject, err := partial.Descriptor(to)
	if err != nil {
		p.t.Fatal(err)
	}
	img := mutate.Subject(p.image(), *subject).(v1.Image)
	d, err := img.Digest()
	if err == nil {
		err = remote.Write(p.repo.Digest(d.String()), img)
	}
	if err != nil {
		p.t.Fatal(err)
	}
	return img
}

func (p pushed) image() v1.Image {
	p.t.Helper()
	img, err := random.Image(64, 1)
	if err != nil {
		p.t.Fatal(err)
	}
	return img
}

// referrers are what refers to a manifest, as clients are told.
func (p pushed) referrers(to partial.Describable) (digests []string) {
	p.t.Helper()
	d, err := to.Digest()
	if err != nil {
		p.t.Fatal(err)
	}
	index, err := remote.Referrers(p.repo.Digest(d.String()))
	if err != nil {
		p.t.Fatalf("what refers to %s in %s: %v", d, p.repo, err)
	}
	list, err := index.IndexManifest()
	if err != nil {
		p.t.Fatal(err)
	}
	for _, m := range list.Manifests {
		if _, err := remote.Get(p.repo.Digest(m.Digest.String())); err != nil {
			p.t.Errorf("%s is listed, and cannot be read: %v", m.Digest, err)
		}
		digests = append(digests, m.Digest.String())
	}
	return digests
}

// wants waits until exactly these refer to a manifest.
func (p pushed) wants(to partial.Describable, want ...partial.Describable) {
	p.t.Helper()
	var digests []string
	for _, w := range want {
		d, err := w.Digest()
		if err != nil {
			p.t.Fatal(err)
		}
		digests = append(digests, d.String())
	}
	slices.Sort(digests)
	testnet.Await(p.t, "what refers to an image in "+p.repo.String(), func() bool {
		got := p.referrers(to)
		slices.Sort(got)
		return slices.Equal(got, digests)
	})
}

// TestReferrersTravel: signatures and SBOMs that were pushed beside an image, its platforms
// and each other are seen by those who get it from its author, also those made later.
func TestReferrersTravel(t *testing.T) {
	t.Parallel()
	net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	a, b := net.Node(0), net.Node(1)
	author, err := a.Exchange().Author(t.Context(), "me")
	if err != nil {
		t.Fatal(err)
	}
	mine, theirs := repoAt(t, a, "me/app"), repoAt(t, b, author.Author+"/app")

	img, err := random.Index(64, 1, 2)
	if err != nil {
		t.Fatal(err)
	}
	if err := remote.WriteIndex(mine.repo.Tag("1"), img); err != nil {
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
	signature, sbom := mine.attach(img), mine.attach(platform)
	signed := mine.attach(sbom)
	root, err := img.Digest()
	if err != nil {
		t.Fatal(err)
	}
	cosign := mine.repo.Tag(strings.Replace(root.String(), ":", "-", 1) + ".sig")
	if err := remote.Write(cosign, mine.image()); err != nil {
		t.Fatal(err)
	}
	publish := func(existed bool, referrers int) {
		t.Helper()
		p, err := a.Exchange().Publish(t.Context(), exchange.PublishRequest{Source: "blobs:" + root.String(), As: "me/app:1"}, nil)
		if err != nil || p.Existed != existed || p.Referrers != referrers {
			t.Fatalf("published %+v %v, want %d referrers", p, err, referrers)
		}
	}
	publish(false, 4)
	b.AwaitSearch("app", root.String())
	theirs.wants(img, signature)
	theirs.wants(platform, sbom)
	theirs.wants(sbom, signed)
	theirs.wants(signed)
	if _, err := remote.Get(theirs.repo.Tag(cosign.TagStr())); err != nil {
		t.Errorf("cosign's signature: %v", err)
	}

	if p := pin(t, b, exchange.PinRequest{Target: author.Author + "/app", Follow: true}); p.Digest != root.String() {
		t.Errorf("pinned %+v", p)
	}

	later := mine.attach(img)
	publish(true, 5)
	theirs.wants(img, signature, later)

	on := true
	if _, err := a.Registry().SetRepo(t.Context(), "me/app", exchange.RepositorySettings{PublishOnPush: &on}); err != nil {
		t.Fatal(err)
	}
	last := mine.attach(img)
	theirs.wants(img, signature, later, last)

	d, err := later.Digest()
	if err == nil {
		err = remote.Delete(mine.repo.Digest(d.String()))
	}
	if err != nil {
		t.Fatal(err)
	}
	mine.wants(img, signature, last)
	publish(true, 5)
	theirs.wants(img, signature, last)

	if err := a.Registry().RemoveRepo(t.Context(), "me/app"); err != nil {
		t.Fatal(err)
	}
	mine.wants(img, signature, last)
	publish(true, 0)
	theirs.wants(img, signature, last)

	// Who follows the repository has its newest image, not its newest signature.
	if p := pin(t, b, exchange.PinRequest{Target: author.Author + "/app", Follow: true}); p.Digest != root.String() {
		t.Errorf("pinned after new signatures: %+v", p)
	}
}

// TestReferrersOfStrangers: of an author who is not known nobody can tell.
func TestReferrersOfStrangers(t *testing.T) {
	t.Parallel()
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Pull.Patience = time.Second }).Start().Node(0)
	stranger := testnet.NewAuthor(t)
	url := "http://" + n.Addresses().Registry + "/v2/" + string(stranger.ID) + "/app/referrers/sha256:" + strings.Repeat("0", 64)
	res, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	if err := res.Body.Close(); err != nil || res.StatusCode != http.StatusNotFound {
		t.Errorf("%s is %s, %v", url, res.Status, err)
	}
}
