package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/node/api"
	archives "github.com/dockchains/dockchain/node/transport"
)

// proveNamespace pushes the image that names the user's author, or prints it. The command does that, and not the
// node: the login is the user's.
func proveNamespace(ctx context.Context, g *global, o claimOptions, namespace string) error {
	var img nameproof.Image
	if err := g.withData(ctx, func(c *api.Client) error {
		me, err := c.Author(ctx, "me")
		img = nameproof.ImageOf(me.Author)
		return err
	}); err != nil {
		return fmt.Errorf("claiming %s: %w", namespace, err)
	}
	place := nameproof.Place(namespace)
	if o.print {
		if f, ok := g.ui.out.(*os.File); ok && isTerminal(f) {
			return &usageError{err: errors.New("--print writes an archive; redirect it into a file: > proof.tar"), command: "dockchain author claim"}
		}
		g.ui.note("push it unchanged: skopeo copy --preserve-digests oci-archive:FILE docker://%s; then run this command without --print", place)
		return writeProof(ctx, g.ui.out, img)
	}
	pushed, err := pushProof(ctx, place, img)
	var refused *transport.Error
	if errors.As(err, &refused) && (refused.StatusCode == http.StatusUnauthorized || refused.StatusCode == http.StatusForbidden) {
		return &nameError{fmt.Errorf("pushing %s: %w", place, err), "log in with docker login as somebody who may push there, or write the image to a file with --print"}
	}
	if err != nil {
		return fmt.Errorf("pushing %s: %w", place, err)
	}
	if pushed {
		g.ui.note("pushed %s", place)
	}
	return nil
}

func pushProof(ctx context.Context, place string, img nameproof.Image) (pushed bool, err error) {
	tag, err := name.NewTag(place)
	if err != nil {
		return false, err
	}
	options := []remote.Option{
		remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithUserAgent("dockchain/" + version()),
		remote.WithTransport(onlyTLS{remote.DefaultTransport}), remote.WithRetryBackoff(remote.Backoff{Steps: 1}),
	}
	if has, err := remote.Head(tag, options...); err == nil && has.Digest.String() == img.Digest().String() {
		return false, nil
	}
	for _, blob := range [][]byte{img.Layer, img.Config} {
		if err := remote.WriteLayer(tag.Context(), static.NewLayer(blob, types.OCILayer), options...); err != nil {
			return false, err
		}
	}
	return true, remote.Put(tag, rawManifest(img.Manifest), options...)
}

// onlyTLS sends no password in the clear.
type onlyTLS struct{ http.RoundTripper }

func (t onlyTLS) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Scheme != "https" {
		return nil, errors.New("nodes check names only over TLS")
	}
	return t.RoundTripper.RoundTrip(req)
}

// rawManifest is an OCI manifest that is pushed byte for byte.
type rawManifest []byte

func (m rawManifest) RawManifest() ([]byte, error)        { return m, nil }
func (m rawManifest) MediaType() (types.MediaType, error) { return types.OCIManifestSchema1, nil }

func writeProof(ctx context.Context, w io.Writer, img nameproof.Image) error {
	files, err := archives.NewScratch()
	if err != nil {
		return err
	}
	defer files.Close()
	for _, b := range [][]byte{img.Manifest, img.Config, img.Layer} {
		if err := files.Put(ctx, digest.FromBytes(b), int64(len(b)), bytes.NewReader(b)); err != nil {
			return err
		}
	}
	root := ocispec.Descriptor{MediaType: ocispec.MediaTypeImageManifest, Digest: img.Digest(), Size: int64(len(img.Manifest))}
	return archives.WriteNamedArchive(ctx, w, root, nameproof.Tag, nil, files, nil)
}
