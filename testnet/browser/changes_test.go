//go:build e2e

package browser_test

import (
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// A reader sees what an update changes, without having either image.
func TestPageShowsChanges(t *testing.T) {
	alice, reader := pair(t)
	for _, tag := range []string{"1.0", "1.1"} {
		img := testnet.Image{Blobs: []testnet.Blob{{MediaType: ocispec.MediaTypeImageLayer, Data: oneFile(t, tag)}}}
		reader.AwaitSearch("app", publish(t, alice, api.PublishRequest{As: "me/app:" + tag}, img).Digest)
	}
	b := openImages(t, browser(t, phone), phone, link(t, reader))
	b.says("app:1.")
	has[string](b, `location.hash = "#/image/alice%2Fapp%3A1.1"`)
	b.press("Compare with 1.0")
	b.says("different, 1 file")
	b.fits("the changes")
}
