package registry

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// refuseEncrypted returns a helpful error if Docker requests an image with encrypted layers. Docker cannot decrypt
// them, and would fail later with an obscure message. Other clients can.
func refuseEncrypted(x *requestState, mediaType string, manifest []byte) error {
	const suffix = "+encrypted"
	if !strings.HasPrefix(x.req.UserAgent(), "docker/") || !bytes.Contains(manifest, []byte("encrypted")) {
		return nil
	}
	doc, err := image.Parse(mediaType, manifest)
	if err != nil || !slices.ContainsFunc(doc.Layers, func(l image.Descriptor) bool { return strings.HasSuffix(l.MediaType, suffix) }) {
		return nil //nolint:nilerr // the client reports invalid manifests
	}
	return fmt.Errorf("%w: this image is encrypted, and Docker cannot decrypt it. With its private key, run: "+
		"skopeo copy --decryption-key KEY docker://%s/%s:TAG docker-daemon:NAME:TAG",
		api.ErrSealed, x.req.Host, x.repo.requested)
}
