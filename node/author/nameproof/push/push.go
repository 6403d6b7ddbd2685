// Package push uploads the image that proves ownership of a registry namespace, using the credentials from docker
// login.
package push

import (
	"context"
	"errors"
	"net/http"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"github.com/dockchains/dockchain/node/author/nameproof"
)

// IsDenied reports whether err is a 401 or 403 response from the registry.
func IsDenied(err error) bool {
	refused, ok := errors.AsType[*transport.Error](err)
	return ok && (refused.StatusCode == http.StatusUnauthorized || refused.StatusCode == http.StatusForbidden)
}

// Image pushes img to place, of the form HOST/REPO:TAG, unless the tag already points to it.
func Image(ctx context.Context, place string, img nameproof.Image, userAgent string) (pushed bool, err error) {
	tag, err := name.NewTag(place)
	if err != nil {
		return false, err
	}
	options := []remote.Option{
		remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithUserAgent(userAgent),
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

// onlyTLS is a transport that rejects plain HTTP, so that no password is sent unencrypted.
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
