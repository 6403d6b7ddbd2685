package scenarios

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// trustCosignKey makes n trust a new cosign key, and returns a function that signs with it.
func trustCosignKey(t testing.TB, n *testnet.Node, name string) (sign func(message string) string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	public := string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
	if _, err := n.Primary().Actions.People.Trust(t.Context(), api.TrustRequest{Name: name, Keys: []string{public}}); err != nil {
		t.Fatal(err)
	}
	return func(message string) string {
		sum := sha256.Sum256([]byte(message))
		sig, err := ecdsa.SignASN1(rand.Reader, key, sum[:])
		if err != nil {
			t.Fatal(err)
		}
		return base64.StdEncoding.EncodeToString(sig)
	}
}

// pushSimpleSignature attaches a signature of image signed to image d, in cosign's old format.
func pushSimpleSignature(t testing.TB, r fixture.Repo, d, signed string, sign func(string) string) {
	t.Helper()
	payload := fmt.Sprintf(`{"critical":{"identity":{"docker-reference":%q},"image":{"docker-manifest-digest":%q},`+
		`"type":"cosign container image signature"}}`, r.Repo.Name(), signed)
	img, err := mutate.Append(mutate.MediaType(empty.Image, types.OCIManifestSchema1), mutate.Addendum{
		Layer:       static.NewLayer([]byte(payload), cosign.SimpleType),
		Annotations: map[string]string{cosign.Annotation: sign(payload)},
	})
	if err == nil {
		err = remote.Write(r.Repo.Tag(strings.Replace(d, ":", "-", 1)+".sig"), img)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// pushBundleSignature signs image d in cosign's new format.
func pushBundleSignature(t testing.TB, r fixture.Repo, d string, sign func(string) string) {
	t.Helper()
	const bundleType, payloadType = "application/vnd.dev.sigstore.bundle.v0.3+json", "application/vnd.in-toto+json"
	payload := fmt.Sprintf(`{"_type":"https://in-toto.io/Statement/v1","subject":[{"digest":{"sha256":%q}}],`+
		`"predicateType":"https://sigstore.dev/cosign/sign/v1","predicate":{}}`, strings.TrimPrefix(d, "sha256:"))
	bundle := fmt.Sprintf(`{"mediaType":%q,"verificationMaterial":{"publicKey":{"hint":""}},`+
		`"dsseEnvelope":{"payload":%q,"payloadType":%q,"signatures":[{"sig":%q}]}}`,
		bundleType, base64.StdEncoding.EncodeToString([]byte(payload)), payloadType,
		sign(fmt.Sprintf("DSSEv1 %d %s %d %s", len(payloadType), payloadType, len(payload), payload)))
	subject, err := remote.Head(r.Repo.Digest(d))
	if err != nil {
		t.Fatal(err)
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), bundleType)
	img, err := mutate.AppendLayers(base, static.NewLayer([]byte(bundle), bundleType))
	if err == nil {
		err = remote.Push(r.Repo.Tag("bundle"), mutate.Subject(img, *subject))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestCosignSignaturesOfReleaseCount(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		alice, user := net.Node(0), fixture.Trust(t, net.Node(1), nil)
		ci, qa := trustCosignKey(t, user.Node, "ci"), trustCosignKey(t, user.Node, "qa")
		publish := func(i int) api.Published {
			return alice.Publish(fmt.Sprint("app:", i), testnet.Image{Seed: uint64(i), Layers: []int64{100}})
		}
		signed, other := publish(1), publish(2)
		name, repo := signed.Author+"/app", fixture.RepoAt(t, alice, "me/app")
		user.Require(2, name)
		user.AwaitRefusal("unsigned", name+":1", "ci did not")

		pushSimpleSignature(t, repo, signed.Digest, signed.Digest, ci)
		pushBundleSignature(t, repo, signed.Digest, qa)
		pushSimpleSignature(t, repo, other.Digest, signed.Digest, ci)
		publish(1)
		publish(2)
		user.AwaitPull("both formats", name+":1")
		user.AwaitRefusal("a copied signature", name+":2", "for another image")
		testnet.Await(t, "show to name the signers", func() bool {
			s, err := user.Primary().Actions.Images.Show(t.Context(), name+":1")
			return err == nil && slices.Equal(s.SignedBy, []string{"ci", "qa"})
		})
	})
}

func TestViewsNameTheSameSigners(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		stranger, bob := net.Node(0), net.Node(1)
		user := fixture.Trust(t, net.Node(2), map[string]*testnet.Node{"bob": bob})
		p := stranger.Publish("app:1", testnet.Image{Seed: 1, Layers: []int64{100}})
		name := p.Author + "/app:1"
		bob.Fetch(name)
		endorse(t, bob, name)
		user.AwaitSearch("app", p.Digest)
		testnet.Await(t, "verify to name bob", func() bool {
			v, err := user.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: name}, nil)
			return err == nil && strings.Contains(fmt.Sprint(v.Verdict), "Signed by bob")
		})
		shown, err := user.Primary().Actions.Images.Show(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		for view, got := range map[string][]string{
			"show": shown.SignedBy, "search": user.Search("app")[0].SignedBy, "fetch": user.Fetch(name).SignedBy,
		} {
			if !slices.Equal(got, []string{"bob"}) {
				t.Errorf("%s: signed by %v", view, got)
			}
		}
	})
}

func TestUnfulfillableRulesAreRefused(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		x, id := n.Primary(), string(testnet.NewAuthor(t).ID)
		require := func(images string) error {
			_, err := x.Approver.Require(t.Context(), api.TrustRule{Images: images, Signatures: 1, As: "review"})
			return err
		}
		trustCosignKey(t, n, "bob")
		if err := require("debian"); !errors.Is(err, api.ErrUnfulfillable) {
			t.Errorf("a role from a cosign key: %v", err)
		}
		if _, err := x.Actions.People.Trust(t.Context(), api.TrustRequest{Name: "bob", Keys: []string{id}}); err != nil {
			t.Fatal(err)
		}
		if err := require("bob/*"); !errors.Is(err, api.ErrUnfulfillable) {
			t.Errorf("a role from the publisher: %v", err)
		}
		if err := require("debian"); err != nil {
			t.Fatal(err)
		}
		if _, err := x.Approver.Distrust(t.Context(), "bob", id); !errors.Is(err, api.ErrUnfulfillable) {
			t.Errorf("removing the only key that has roles: %v", err)
		}
	})
}
