//go:build e2e

package clients

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// Every node exports an image to identical bytes, so users can sign the file without exchanging it. Docker loads it
// under the right name.
func TestExportsAreTheSameEverywhere(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	sandbox.StartDocker(t)
	net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	const name = "archives-exported:1"
	hello(t, name)
	pub, err := net.Node(0).Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: "docker-daemon:" + name, As: "me/" + name}, nil)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for i, as := range []string{"docker-archive:FILE", "docker-archive:FILE:1", "oci-archive:FILE", "oci-archive:FILE:1"} {
		var first []byte
		for n := range 2 {
			file := filepath.Join(dir, string(rune('a'+i))+string(rune('0'+n))+".tar")
			export := string(bytes.Replace([]byte(as), []byte("FILE"), []byte(file), 1))
			if _, err := net.Node(n).Primary().Fetch(t.Context(), api.FetchRequest{Target: pub.Author + "/" + name, Export: export, Timeout: testnet.Patience}, nil); err != nil {
				t.Fatalf("%s: %v", export, err)
			}
			b, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if first == nil {
				first = b
				mustDocker(t, "rmi", name)
				if said := mustDocker(t, "load", "--input", file); said != "Loaded image: "+name {
					t.Errorf("%s: %s", as, said)
				}
			}
			if !bytes.Equal(b, first) {
				t.Errorf("%s: another node writes other bytes", as)
			}
		}
	}
}
