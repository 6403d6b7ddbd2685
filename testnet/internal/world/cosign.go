package world

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/image"
)

// A SignatureFormat says where cosign stores a signature.
type SignatureFormat string

// The formats. A registry offers the referrers API for an image only if it was signed with Referrer.
const (
	SigTag      SignatureFormat = "sig tag"
	Referrer    SignatureFormat = "referrer"
	FallbackTag SignatureFormat = "fallback tag"
)

const bundleType = "application/vnd.dev.sigstore.bundle.v0.3+json"

// ErrUnsigned means that [Client.Verify] was told that an image has no signature.
var ErrUnsigned = errors.New("no signatures found")

// Sign stores a signature of img as cosign does, in place of any earlier one, and returns its public key.
func (r *Registry) Sign(img *Image, format SignatureFormat) (key string) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	r.w.must(err)
	sign := func(sum []byte) string {
		signature, err := ecdsa.SignASN1(rand.Reader, private, sum)
		r.w.must(err)
		return base64.StdEncoding.EncodeToString(signature)
	}
	if format == SigTag {
		r.signSimple(img, sign)
	} else {
		r.signBundle(img, format, sign)
	}
	der, err := x509.MarshalPKIXPublicKey(private.Public())
	r.w.must(err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}

func (r *Registry) signSimple(img *Image, sign func(sum []byte) string) {
	repo, _ := splitName(img.Name)
	payload := fmt.Appendf(nil, `{"critical":{"identity":{"docker-reference":%q},"image":{"docker-manifest-digest":%q},`+
		`"type":"cosign container image signature"},"optional":null}`, repo, img.Root.Digest)
	sum := sha256.Sum256(payload)
	layer := r.put(img, cosign.SimpleType, payload)
	layer.Annotations = map[string]string{cosign.Annotation: sign(sum[:])}
	config := fmt.Appendf(nil, `{"architecture":"","created":"0001-01-01T00:00:00Z",`+
		`"history":[{"created":"0001-01-01T00:00:00Z"}],"os":"","rootfs":{"type":"layers","diff_ids":[%q]},"config":{}}`,
		layer.Digest)
	manifest := r.putJSON(img, ocispec.MediaTypeImageManifest, ocispec.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2},
		MediaType: ocispec.MediaTypeImageManifest,
		Config:    r.put(img, ocispec.MediaTypeImageConfig, config),
		Layers:    []ocispec.Descriptor{layer},
	})
	r.setTag(img, image.ReferrersTag(img.Root.Digest)+".sig", manifest.Digest)
}

func (r *Registry) signBundle(img *Image, format SignatureFormat, sign func(sum []byte) string) {
	sum := sha256.Sum256(r.w.blob(img.Root.Digest))
	bundle := fmt.Appendf(nil, `{"mediaType":%q,"verificationMaterial":{"publicKey":{}},"messageSignature":{"signature":%q}}`,
		bundleType, sign(sum[:]))
	manifest := r.putJSON(img, ocispec.MediaTypeImageManifest, ocispec.Manifest{
		Versioned:    specs.Versioned{SchemaVersion: 2},
		MediaType:    ocispec.MediaTypeImageManifest,
		ArtifactType: bundleType,
		Config:       r.put(img, ocispec.MediaTypeEmptyJSON, []byte("{}")),
		Layers:       []ocispec.Descriptor{r.put(img, bundleType, bundle)},
		Subject:      &ocispec.Descriptor{MediaType: img.Root.MediaType, Digest: img.Root.Digest, Size: img.Root.Size},
	})
	manifest.ArtifactType = bundleType
	r.setReferrers(img, format, manifest)
}

func (r *Registry) setReferrers(img *Image, format SignatureFormat, all ...ocispec.Descriptor) {
	index := r.putJSON(img, ocispec.MediaTypeImageIndex, ocispec.Index{
		Versioned: specs.Versioned{SchemaVersion: 2},
		MediaType: ocispec.MediaTypeImageIndex,
		Manifests: append([]ocispec.Descriptor{}, all...),
	})
	if format == FallbackTag {
		r.setTag(img, image.ReferrersTag(img.Root.Digest), index.Digest)
		return
	}
	r.referrers.Store(img.Root.Digest, index.Digest)
}

// Unsign deletes the signature of img.
func (r *Registry) Unsign(img *Image, format SignatureFormat) {
	if format != SigTag {
		r.setReferrers(img, format)
		return
	}
	repo, _ := splitName(img.Name)
	r.DeleteTag(repo + ":" + image.ReferrersTag(img.Root.Digest) + ".sig")
}

// put stores a blob in the repository of img.
func (r *Registry) put(img *Image, mediaType string, b []byte) ocispec.Descriptor {
	d := ocispec.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	r.w.blobs.Store(d.Digest, b)
	r.update(img.Name, func(repo *repository, _ string) { repo.blobs[d.Digest] = d.Size })
	return d
}

func (r *Registry) putJSON(img *Image, mediaType string, v any) ocispec.Descriptor {
	b, err := json.Marshal(v)
	r.w.must(err)
	return r.put(img, mediaType, b)
}

func (r *Registry) setTag(img *Image, tag string, d digest.Digest) {
	r.update(img.Name, func(repo *repository, _ string) { repo.tags[tag] = d })
}

// referrersHandler serves the referrers API for subject. Without a list, it answers as registry:2 does.
func (r *Registry) referrersHandler(subject digest.Digest) http.HandlerFunc {
	if index, ok := r.referrers.Load(subject); ok {
		return r.blobHandler(index.(digest.Digest), ocispec.MediaTypeImageIndex)
	}
	return http.NotFound
}

// Verify downloads the signatures of img as "cosign verify NAME@DIGEST" does, but fails at every error except 404. It
// asks for the referrers, then for their fallback tag, and then for the .sig tag. The result has the first warning.
func (c Client) Verify(img *Image) *Pull {
	return c.start(img.ByDigest(), func(ctx context.Context, s *session) error {
		tag := image.ReferrersTag(img.Root.Digest)
		list, err := s.document(ctx, "referrers/"+img.Root.Digest.String())
		if isNotFound(err) {
			list, err = s.document(ctx, "manifests/"+tag)
		}
		if err != nil && !isNotFound(err) {
			return err
		}
		for _, d := range list.Manifests {
			if err := s.signature(ctx, d.Digest.String()); err != nil {
				return err
			}
		}
		if len(list.Manifests) > 0 {
			return nil
		}
		err = s.signature(ctx, tag+".sig")
		if isNotFound(err) {
			return ErrUnsigned
		}
		return err
	}).Wait()
}

// ListReferrers sends only a request to the referrers API.
func (c Client) ListReferrers(img *Image) *Pull {
	return c.start(img.ByDigest(), func(ctx context.Context, s *session) error {
		_, err := s.document(ctx, "referrers/"+img.Root.Digest.String())
		return err
	}).Wait()
}

func isNotFound(err error) bool {
	refusal, ok := errors.AsType[*statusError](err)
	return ok && refusal.status == http.StatusNotFound
}

func (s *session) document(ctx context.Context, path string) (m manifest, err error) {
	res, err := s.request(ctx, http.MethodGet, path, "")
	if err != nil {
		return m, err
	}
	defer res.Body.Close()
	s.pull.Warning = cmp.Or(s.pull.Warning, res.Header.Get("Warning"))
	err = json.NewDecoder(res.Body).Decode(&m)
	return m, err
}

// signature downloads a signature's manifest and its layers. cosign does not read the config.
func (s *session) signature(ctx context.Context, ref string) error {
	m, err := s.document(ctx, "manifests/"+ref)
	for _, layer := range m.Layers {
		err = errors.Join(err, s.blob(ctx, layer.Digest, layer.Size))
	}
	return err
}
