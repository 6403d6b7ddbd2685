//go:build e2e

package clients

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// A contentKind is one of the things that people keep in a registry.
type contentKind string

const (
	singleImage   contentKind = "image"
	platformIndex contentKind = "index" // with BuildKit's attestations
	helmChart     contentKind = "chart"
	plainArtifact contentKind = "artifact"
	artifactIndex contentKind = "artifacts" // an index that names no platform
)

var contentKinds = []contentKind{singleImage, platformIndex, helmChart, plainArtifact, artifactIndex}

const (
	// foreignArch is in every platformIndex, after this machine's architecture.
	foreignArch = "s390x"
	// referrersOrg is the only organisation for which the registry of a stickLab has the referrers API.
	referrersOrg = "modern"
	sigstoreType = "application/vnd.dev.sigstore.bundle.v0.3+json"
	attestedKey  = "vnd.docker.reference.digest"
)

// A content is a blob, manifest or index in the registry of a stickLab.
type content struct {
	ocispec.Descriptor
	repo     stickRepo
	data     []byte
	children []*content // of a manifest: the config, then the layers
}

func (c *content) String() string { return fmt.Sprintf("%s@%s", c.repo, c.Digest) }

func (c *content) isDocument() bool {
	return image.IsManifest(c.MediaType) || image.IsIndex(c.MediaType)
}

// childrenFor returns the children that a machine with the architecture arch needs, with their attestations.
func (c *content) childrenFor(arch string) (needed []*content) {
	isNeeded := map[string]bool{}
	for _, child := range c.children {
		if child.Platform == nil || child.Platform.Architecture == arch || isNeeded[child.Annotations[attestedKey]] {
			isNeeded[child.Digest.String()] = true
			needed = append(needed, child)
		}
	}
	return needed
}

// A stickRepo is the full name of a repository, such as quay.io/org/app.
type stickRepo string

// path returns the name without its host.
func (r stickRepo) path() string {
	_, path, _ := strings.Cut(string(r), "/")
	return path
}

// pushKind pushes new content without a tag. arch is the architecture of a singleImage.
func (l *stickLab) pushKind(repo stickRepo, kind contentKind, arch string) *content {
	switch kind {
	case singleImage:
		return l.pushImage(repo, arch)
	case platformIndex:
		var images, attestations []*content
		for _, arch := range []string{runtime.GOARCH, "riscv64", foreignArch} {
			img := l.pushImage(repo, arch)
			img.Platform = &ocispec.Platform{OS: "linux", Architecture: arch}
			images, attestations = append(images, img), append(attestations, l.pushAttestation(img))
		}
		return l.pushIndex(repo, slices.Concat(images, attestations)...)
	case helmChart:
		config := l.pushJSON(repo, "application/vnd.cncf.helm.config.v1+json", map[string]string{"name": "app", "version": "1"})
		chart := l.pushContent(repo, "application/vnd.cncf.helm.chart.content.v1.tar+gzip", fixture.GzipLayer(l.t, l.newTar()).Data)
		return l.pushManifest(ocispec.Manifest{}, config, chart)
	case plainArtifact:
		file := l.pushContent(repo, "application/vnd.example.rules", l.newText())
		return l.pushManifest(ocispec.Manifest{ArtifactType: "application/vnd.example.policy"}, l.pushEmpty(repo), file)
	default:
		return l.pushIndex(repo, l.pushKind(repo, plainArtifact, ""), l.pushKind(repo, plainArtifact, ""))
	}
}

// pushCopy pushes c to another repository.
func (l *stickLab) pushCopy(repo stickRepo, c *content) *content {
	var children []*content
	for _, child := range c.children {
		children = append(children, l.pushCopy(repo, child))
	}
	copied := l.pushContent(repo, c.MediaType, c.data)
	copied.Descriptor, copied.children = c.Descriptor, children
	return copied
}

// newText returns JSON that differs at each call, and is the same in each run of a test.
func (l *stickLab) newText() []byte {
	l.texts++
	return fmt.Appendf(nil, `{"number":%d}`, l.texts)
}

func (l *stickLab) newTar() []byte {
	return fixture.TarOfFiles(l.t, 1, func(int) (string, []byte) { return "file", l.newText() }).Data
}

func (l *stickLab) pushImage(repo stickRepo, arch string) *content {
	layer := fixture.GzipLayer(l.t, l.newTar())
	return l.pushManifest(ocispec.Manifest{},
		l.pushConfig(repo, ocispec.Platform{OS: "linux", Architecture: arch}, layer.DiffID),
		l.pushContent(repo, layer.MediaType, layer.Data))
}

func (l *stickLab) pushAttestation(img *content) *content {
	unknown := ocispec.Platform{OS: "unknown", Architecture: "unknown"}
	statement := l.pushContent(img.repo, "application/vnd.in-toto+json", l.newText())
	c := l.pushManifest(ocispec.Manifest{}, l.pushConfig(img.repo, unknown, statement.Digest), statement)
	c.Platform = &unknown
	c.Annotations = map[string]string{attestedKey: img.Digest.String(), "vnd.docker.reference.type": "attestation-manifest"}
	return c
}

// pushSigTag attaches a signature in cosign's older format. It has the right shape, but no key verifies it.
func (l *stickLab) pushSigTag(subject *content) {
	payload := l.pushContent(subject.repo, cosign.SimpleType, fmt.Appendf(nil,
		`{"critical":{"identity":{"docker-reference":%q},"image":{"docker-manifest-digest":%q},`+
			`"type":"cosign container image signature"},"optional":null}`, subject.repo, subject.Digest))
	payload.Annotations = map[string]string{cosign.Annotation: base64.StdEncoding.EncodeToString(l.newText())}
	config := l.pushConfig(subject.repo, ocispec.Platform{}, payload.Digest)
	l.tag(l.pushManifest(ocispec.Manifest{}, config, payload), image.ReferrersTag(subject.Digest)+".sig")
}

// pushBundle attaches a signature in cosign's newer format. It has the right shape, but no key verifies it.
func (l *stickLab) pushBundle(subject *content) {
	bundle := l.pushContent(subject.repo, sigstoreType, fmt.Appendf(nil,
		`{"mediaType":%q,"verificationMaterial":{"publicKey":{}},"messageSignature":{"signature":%q}}`,
		sigstoreType, base64.StdEncoding.EncodeToString(l.newText())))
	referrer := l.pushManifest(ocispec.Manifest{
		ArtifactType: sigstoreType,
		Subject:      &ocispec.Descriptor{MediaType: subject.MediaType, Digest: subject.Digest, Size: subject.Size},
	}, l.pushEmpty(subject.repo), bundle)
	if !strings.HasPrefix(subject.repo.path(), referrersOrg+"/") {
		referrer.ArtifactType = sigstoreType
		l.tag(l.pushIndex(subject.repo, referrer), image.ReferrersTag(subject.Digest))
	}
}

func (l *stickLab) pushEmpty(repo stickRepo) *content {
	return l.pushContent(repo, ocispec.MediaTypeEmptyJSON, []byte("{}"))
}

func (l *stickLab) pushConfig(repo stickRepo, platform ocispec.Platform, diffID digest.Digest) *content {
	rootFS := ocispec.RootFS{Type: "layers", DiffIDs: []digest.Digest{diffID}}
	return l.pushJSON(repo, ocispec.MediaTypeImageConfig, ocispec.Image{Platform: platform, RootFS: rootFS})
}

// pushManifest completes m with a config and a layer, and pushes it.
func (l *stickLab) pushManifest(m ocispec.Manifest, config, layer *content) *content {
	m.SchemaVersion, m.MediaType = 2, ocispec.MediaTypeImageManifest
	m.Config, m.Layers = config.Descriptor, []ocispec.Descriptor{layer.Descriptor}
	c := l.pushJSON(config.repo, m.MediaType, m)
	c.children = []*content{config, layer}
	return c
}

func (l *stickLab) pushIndex(repo stickRepo, manifests ...*content) *content {
	index := ocispec.Index{Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex}
	for _, m := range manifests {
		index.Manifests = append(index.Manifests, m.Descriptor)
	}
	c := l.pushJSON(repo, index.MediaType, index)
	c.children = manifests
	return c
}

func (l *stickLab) pushJSON(repo stickRepo, mediaType string, v any) *content {
	return l.pushContent(repo, mediaType, l.encode(v))
}

func (l *stickLab) pushContent(repo stickRepo, mediaType string, data []byte) *content {
	c := &content{repo: repo, data: data}
	c.Descriptor = ocispec.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(data), Size: int64(len(data))}
	if c.isDocument() {
		l.tag(c, c.Digest.String())
	} else {
		l.origin.Send(http.MethodPost, "/v2/"+repo.path()+"/blobs/uploads/?digest="+c.Digest.String(), "application/octet-stream", data)
	}
	return c
}

// tag sets or moves a tag in the registry.
func (l *stickLab) tag(c *content, tag string) {
	l.origin.Send(http.MethodPut, "/v2/"+c.repo.path()+"/manifests/"+tag, c.MediaType, c.data)
}

func (l *stickLab) encode(v any) []byte {
	l.t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		l.t.Fatal(err)
	}
	return b
}

func (l *stickLab) decode(b []byte, v any) {
	l.t.Helper()
	if err := json.Unmarshal(b, v); err != nil {
		l.t.Fatalf("decoding %.300q: %v", b, err)
	}
}
