//go:build e2e

package clients

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// TestVerifyDockerImages verifies a real Engine's images by content: under a meaningless name, under another image's
// name, after a push changed the digest, and with a file modified on disk.
func TestVerifyDockerImages(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	sandbox.StartDocker(t)
	net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	alice, bob := net.Node(0), net.Node(1)
	unique := fmt.Sprintf("dockchain-test-verify-%d", os.Getpid())
	good, evil := unique+":good", unique+":evil"
	hello(t, good)
	hello(t, evil)
	pub, err := alice.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: good, As: "me/" + unique + ":1"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	bob.AwaitSearch(unique, pub.Digest)

	state := func(name string) api.Checked {
		t.Helper()
		all, err := bob.Primary().Verifier.VerifyAll(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(all.Images, func(img api.Checked) bool { return slices.Contains(img.Names, name) })
		if i < 0 {
			t.Fatalf("%s is not among %+v", name, all.Images)
		}
		return all.Images[i]
	}
	expect := func(name, want, why string) {
		t.Helper()
		if got := state(name); got.State != want || !strings.Contains(got.Why, why) {
			t.Errorf("%s is %+v, want %s: %s", name, got, want, why)
		}
	}
	expect(good, "unknown", "whom you do not trust")
	expect(evil, "unknown", "no known author")
	if _, err := bob.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: evil}, nil); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("an image that nobody released: %v", err)
	}

	if _, err := bob.Primary().Actions.People.Trust(t.Context(), api.TrustRequest{Name: "alice", Keys: []string{pub.Author}}); err != nil {
		t.Fatal(err)
	}
	expect(good, "trusted", "Signed by alice")
	if v, err := bob.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: good}, nil); err != nil || !v.Verdict.Accepted || v.Digest != pub.Digest {
		t.Errorf("%+v, %v", v, err)
	}

	tag := func(name, as string) {
		t.Helper()
		mustDocker(t, "tag", name, as)
	}
	released := bob.Addresses().Registry + "/" + pub.Author + "/" + unique + ":1"
	tag(evil, released)
	expect(released, "altered", "was released as other bytes")
	if v, err := bob.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: evil}, nil); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("by a name that nobody released it is %+v, %v", v, err)
	}

	// A push compresses the layers, so the release has a digest that docker save never gives.
	on := true
	repo := "me/" + unique + "-pushed"
	if _, err := alice.Primary().Registry.SetRepo(t.Context(), repo, api.RepositorySettings{PublishOnPush: &on}); err != nil {
		t.Fatal(err)
	}
	hello(t, unique+":pushed")
	pushed := alice.Addresses().Registry + "/" + repo + ":1"
	tag(unique+":pushed", pushed)
	mustDocker(t, "push", pushed)
	archive := filepath.Join(t.TempDir(), "pushed.tar")
	byAlice := bob.Addresses().Registry + "/" + pub.Author + "/" + unique + "-pushed:1"
	tag(unique+":pushed", byAlice)
	mustDocker(t, "save", "-o", archive, byAlice)
	testnet.AwaitNil(t, "the release of what was pushed", func() error {
		v, err := bob.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: "docker-archive:" + archive}, nil)
		if err == nil && !v.Verdict.Accepted {
			err = fmt.Errorf("%+v", v)
		}
		return err
	})

	if _, err := bob.Primary().Approver.Require(t.Context(), api.TrustRule{Images: "docker.io/library/" + unique, Signatures: 1}); err != nil {
		t.Fatal(err)
	}
	expect(good, "refused", "No trusted signature")

	upper := mustDocker(t, "inspect", "-f", `{{with .GraphDriver}}{{index .Data "UpperDir"}}{{end}}`, unique+":pushed")
	if file := filepath.Join(upper, "hello"); upper != "" && os.Getuid() == 0 {
		if err := os.WriteFile(file, []byte("something else"), 0o755); err != nil {
			t.Fatal(err)
		}
		expect(unique+":pushed", "altered", "its bytes do not match its manifest and config")
	}
}
