//go:build toolchain

package scenarios

import (
	"archive/tar"
	"bytes"
	"debug/buildinfo"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

var otherToolchain = flag.String("toolchain", "", "the other version of Go for TestBuildsAgree, such as go1.27.3")

// Versions of Go differ in their encoders for JSON and deflate, and in their Unicode tables. Nodes that were built
// with two of them give an image the same digest and link, and accept each other's releases.
func TestBuildsAgree(t *testing.T) {
	own := fixture.Program(t)
	t.Setenv("GOTOOLCHAIN", *otherToolchain)
	t.Setenv("GOROOT", "")
	other, err := testnet.Build(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if info, err := buildinfo.ReadFile(other); err != nil || info.GoVersion == runtime.Version() {
		t.Fatalf("-toolchain must name another version than %s: %v", runtime.Version(), err)
	}
	nodes := []*testnet.Process{testnet.Run(t, own, testnet.Home(t)), testnet.Run(t, other, testnet.Home(t))}
	const text = "<&> \ufffd \U0001fae9" // the last one is new in Unicode 16
	for tag, source := range map[string]string{
		"layout": "oci:" + fixture.CompressibleImage(t, 1, 1<<20).Dir,
		"docker": "docker-archive:" + dockerArchive(t, text+" \u2028 \\ud800 \\b \\u007f \\/"),
	} {
		var results []string
		for i, n := range nodes {
			req := api.PublishRequest{Source: source, As: "me/app:" + tag, Description: text, Readme: text}
			published, err := n.Publish(t.Context(), req, nil)
			if err != nil {
				t.Fatal(err)
			}
			file := filepath.Join(t.TempDir(), "image.tar.gz")
			export := api.FetchRequest{Target: published.Magnet, Export: "oci-archive:" + file}
			_, fetchErr := nodes[1-i].Fetch(t.Context(), export, nil)
			exported, err := os.ReadFile(file)
			if err := errors.Join(fetchErr, err); err != nil {
				t.Fatal(err)
			}
			link, _, _ := strings.Cut(published.Magnet, "&x.") // the addresses and the author differ
			results = append(results, fmt.Sprintln(published.Digest, link, digest.FromBytes(exported)))
		}
		if results[0] != results[1] {
			t.Errorf("the builds differ:\n%s%s", results[0], results[1])
		}
	}
}

// dockerArchive writes an archive of Docker before version 25, for which a node must encode a manifest.
func dockerArchive(t *testing.T, comment string) string {
	layer := fixture.TarLayer(t, 1000, "")
	const format = `{"os":"linux","architecture":"amd64","comment":"%s","rootfs":{"type":"layers","diff_ids":[%q]}}`
	config := fmt.Appendf(nil, format, comment, digest.FromBytes(layer))
	configName := digest.FromBytes(config).Encoded() + ".json"
	var b bytes.Buffer
	archive, file := tar.NewWriter(&b), filepath.Join(t.TempDir(), "docker.tar")
	err := archive.AddFS(fstest.MapFS{
		"manifest.json": {Data: fmt.Appendf(nil, `[{"Config":%q,"Layers":["layer.tar"]}]`, configName)},
		configName:      {Data: config},
		"layer.tar":     {Data: layer},
	})
	if err := errors.Join(err, archive.Close(), os.WriteFile(file, b.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return file
}
