package supplychain

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

const (
	envelopeType = "application/vnd.dsse.envelope.v1+json"
	bundleType   = "application/vnd.dev.sigstore.bundle.v0.3+json"
)

// repository holds an image and its attachments in memory.
type repository struct {
	t            *testing.T
	root         image.Descriptor
	blobs        map[digest.Digest][]byte
	tags         map[string]Release
	attestations []Attestation
	withdrawn    map[digest.Digest]bool
	entries      uint64
	reads        []digest.Digest
}

func newRepository(t *testing.T) *repository {
	r := &repository{
		t: t, blobs: map[digest.Digest][]byte{}, tags: map[string]Release{}, withdrawn: map[digest.Digest]bool{},
	}
	r.root = r.manifest("", r.file(ocispec.MediaTypeImageLayer, "layer"))
	return r
}

// file stores a blob. annotations are pairs of a key and a value.
func (r *repository) file(mediaType, text string, annotations ...string) image.Descriptor {
	d := image.Descriptor{MediaType: mediaType, Digest: digest.FromString(text), Size: int64(len(text))}
	d.Annotations = map[string]string{}
	for pair := range slices.Chunk(annotations, 2) {
		d.Annotations[pair[0]] = pair[1]
	}
	r.blobs[d.Digest] = []byte(text)
	return d
}

func (r *repository) document(mediaType string, fields map[string]any) image.Descriptor {
	fields["schemaVersion"], fields["mediaType"] = 2, mediaType
	b, err := json.Marshal(fields)
	if err != nil {
		r.t.Fatal(err)
	}
	return r.file(mediaType, string(b))
}

func (r *repository) manifest(artifactType string, files ...image.Descriptor) image.Descriptor {
	config := r.file(ocispec.MediaTypeImageConfig, "{}")
	d := r.document(ocispec.MediaTypeImageManifest, map[string]any{"config": config, "layers": files})
	d.ArtifactType = artifactType
	return d
}

func (r *repository) index(manifests ...image.Descriptor) image.Descriptor {
	return r.document(ocispec.MediaTypeImageIndex, map[string]any{"manifests": manifests})
}

func (r *repository) get(_ context.Context, d image.Descriptor) ([]byte, error) {
	r.reads = append(r.reads, d.Digest)
	if b, ok := r.blobs[d.Digest]; ok {
		return b, nil
	}
	return nil, image.ErrNotFound
}

func (r *repository) release(subject image.Descriptor, suffix string, root image.Descriptor) {
	r.entries++
	r.tags[image.ReferrersTag(subject.Digest)+suffix] = Release{root, r.entries, r.get}
}

func (r *repository) attest(typ, predicate string) {
	r.entries++
	a := &ledger.Attest{PredicateType: typ, Predicate: []byte(predicate)}
	r.attestations = append(r.attestations, Attestation{a, r.entries})
}

// scan returns a file as cosign attest writes it.
func (r *repository) scan(subject image.Descriptor, report, day string) image.Descriptor {
	return r.file(envelopeType, envelope(subject.Digest, vulnType, vulnPredicate(report, day)), "predicateType", vulnType)
}

func (r *repository) want(want ...string) {
	r.t.Helper()
	a := NewLister().List(r.t.Context(), Image{
		Release:      Release{Root: r.root, Get: r.get},
		Attestations: r.attestations,
		IsWithdrawn:  func(d digest.Digest) bool { return r.withdrawn[d] },
		ByTag: func(_ context.Context, tag string) (Release, error) {
			if release, ok := r.tags[tag]; ok {
				return release, nil
			}
			return Release{}, ErrAbsent
		},
	})
	var got []string
	for _, scan := range a.Scans {
		got = append(got, scan.String())
	}
	for _, item := range a.Items {
		got = append(got, fmt.Sprint(item.Count, " ", item.Kind, " ", item.Format))
	}
	if a.Incomplete {
		got = append(got, "incomplete")
	}
	if diff := cmp.Diff(want, got); diff != "" {
		r.t.Errorf("List (-want +got):\n%s", diff)
	}
}

func TestListFindsEveryPlace(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.want()

	platform := r.root
	platform.Platform = &ocispec.Platform{OS: "linux", Architecture: "arm64"}
	sbom := r.file("application/vnd.in-toto+json", "sbom", "in-toto.io/predicate-type", "https://spdx.dev/Document")
	buildkit := r.manifest("", sbom)
	buildkit.Annotations = map[string]string{
		"vnd.docker.reference.type": "attestation-manifest", "vnd.docker.reference.digest": platform.Digest.String(),
	}
	r.root = r.index(platform, buildkit)
	r.attest("https://in-toto.io/attestation/vulns/v0.2", `{"scanner":{"result":[]}}`)
	archive := r.file(ocispec.MediaTypeImageLayer, "sources")
	signature := r.file(bundleType, `{"dsseEnvelope":`+envelope(r.root.Digest, "https://sigstore.dev/cosign/sign/v1", "{}")+`}`)
	r.release(r.root, "", r.index(
		r.manifest(ocispec.MediaTypeEmptyJSON, signature),
		r.manifest("application/x.sources", archive),
		r.manifest("application/x.report", r.file(ocispec.MediaTypeImageLayer, grypeReport, ocispec.AnnotationTitle, "a.json")),
	))
	r.release(r.root, ".sig", r.manifest("", r.file("application/vnd.dev.cosign.simplesigning.v1+json", "signature")))
	r.release(platform, ".sbom", r.manifest("", r.file("application/vnd.cyclonedx+json", "components")))
	r.release(platform, ".att", r.manifest("", r.scan(platform, cleanReport, "2026-01-01")))
	r.attest("https://slsa.dev/provenance/v1", "{}")
	r.want(grypeSummary, "0 critical, 0 high, 0 medium, 0 low (Trivy, 2026-01-01, linux/arm64)",
		"2 signature cosign", "1 sbom CycloneDX", "1 sbom SPDX", "1 provenance SLSA",
		"1 other application/x.sources", "1 other https://in-toto.io/attestation/vulns/v0.2")
	for _, d := range []digest.Digest{digest.FromString("layer"), sbom.Digest, archive.Digest} {
		if slices.Contains(r.reads, d) {
			t.Errorf("read %q, which cannot be a report", r.blobs[d])
		}
	}
}

func TestListPicksNewestScan(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	grype, trivy := r.scan(r.root, grypeReport, "2026-04-05"), r.scan(r.root, trivyReport, "2026-03-02")
	r.release(r.root, ".att", r.manifest("", grype, trivy))
	r.attest(vulnType, vulnPredicate(cleanReport, "2026-01-01"))
	r.want(grypeSummary, trivySummary)

	r.withdrawn[grype.Digest] = true
	r.want(trivySummary)

	huge := r.scan(r.root, cleanReport, "2026-06-01")
	huge.Size = image.MaxManifest + 1
	r.release(r.root, ".att", r.manifest("", trivy, huge))
	r.want(trivySummary, unreadable)
	if slices.Contains(r.reads, huge.Digest) {
		t.Error("read a report beyond the limit")
	}

	clear(r.blobs)
	r.want("0 critical, 0 high, 0 medium, 0 low (Trivy, 2026-01-01)", "incomplete")
}

func TestListReadsFewOfManyScans(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	referrers := []image.Descriptor{r.manifest("application/vnd.cncf.notary.signature", r.file("application/jose+json", "s"))}
	for i := range 300 {
		report := r.file("application/json", cleanReport+strings.Repeat(" ", i))
		referrers = append(referrers, r.manifest("application/x.trivy", report))
	}
	referrers = append(referrers, r.manifest("application/x.trivy", r.file("application/json", trivyReport)))
	r.release(r.root, "", r.index(referrers...))
	r.want(trivySummary, "1 signature Notation")
	if limit := 1 + 2*maxPerList; len(r.reads) > limit {
		t.Errorf("read %d blobs, want at most %d", len(r.reads), limit)
	}
}
