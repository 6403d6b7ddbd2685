//go:build e2e

package clients

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// cosign verifies signatures and attestations, in both formats, through a node whose rule allows the image.
func TestCosignUnderRule(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	origin, dir := fixture.NewOrigin(t), t.TempDir()
	key, predicate := filepath.Join(dir, "bob"), filepath.Join(dir, "predicate.json")
	cosign := tool.New(t, "cosign")
	cosign.Env = []string{"COSIGN_PASSWORD=", "HOME=" + dir}
	cosign.Must("generate-key-pair", "--output-key-prefix", key)
	public, err := os.ReadFile(key + ".pub")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(predicate, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Upstream.Instead = map[string]string{"example.com": origin.Host}
	}).Start().Node(0)
	bob := api.TrustRequest{Name: "bob", Keys: []string{string(public)}}
	if _, err := n.Primary().Actions.People.Trust(t.Context(), bob); err != nil {
		t.Fatal(err)
	}
	fixture.Trust(t, n, nil).Require(1, "example.com/org/*")

	for tag, format := range map[string]string{"new": "--new-bundle-format=true", "old": "--new-bundle-format=false"} {
		origin.Push(fixture.UnpackableImage(t), tag)
		sign := []string{
			format, "--yes", "--key", key + ".key", "--use-signing-config=false", "--tlog-upload=false",
			origin.Host + "/org/app:" + tag,
		}
		cosign.Must(append([]string{"sign", "--sign-container-identity", "example.com/org/app"}, sign...)...)
		cosign.Must(append([]string{"attest", "--predicate", predicate}, sign...)...)
		for _, verify := range []string{"verify", "verify-attestation"} {
			cosign.Must(verify, format, "--key", key+".pub", "--insecure-ignore-tlog=true",
				n.Addresses().Registry+"/example.com/org/app:"+tag)
		}
	}
}
