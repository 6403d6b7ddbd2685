package mirror

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// CacheSignatures stores the signatures of the image subject from the saved responses r, as if a client had verified
// the image through this node. A client can then verify it in an outage. It sends no request.
func (p *Puller) CacheSignatures(ctx context.Context, subject upstream.Ref, r pulled.SignatureResponses) error {
	stored := map[digest.Digest]image.Descriptor{}
	for d, blob := range r.Blobs {
		if blob.MediaType == "" {
			continue
		}
		root := image.Descriptor{MediaType: blob.MediaType, Digest: d, Size: int64(len(blob.Data))}
		if err := p.cacheSignature(ctx, subject, root, r.Blobs); err != nil {
			return fmt.Errorf("caching the signature %s: %w", d, err)
		}
		stored[d] = root
	}
	for tag, d := range r.Tags {
		if root, ok := stored[d]; ok {
			ref := upstream.Ref{Host: subject.Host, Repo: subject.Repo, Tag: tag}
			p.deps.Tags.RememberTag(ref, pulled.TagRecord{
				Root:       root,
				Checked:    r.Checked,
				Alias:      r.Alias,
				FromMirror: r.FromMirror,
				Unverified: r.Unverified,
			})
		}
	}
	p.deps.Pulled.UpdateReferrers(subject, func(rec *pulled.ReferrersRecord) { applyResponses(rec, r) })
	return nil
}

// applyResponses copies the list of referrers and the missing tags from the saved responses r into rec. It keeps those
// parts of rec that are newer, because a client's request may have updated them since.
func applyResponses(rec *pulled.ReferrersRecord, r pulled.SignatureResponses) {
	answer := referrersAnswer{isNotFound: r.Referrers == nil, concernsNode: true}
	if r.Referrers != nil {
		answer.list = &pulled.ReferrerList{Manifests: r.Referrers, Origin: r.Origin, Checked: r.Checked}
	}
	isDoubtful := answer.isNotFound && r.MayHideContent
	if rec.List == nil || (!rec.List.Checked.After(r.Checked) && !isDoubtful) {
		answer.applyTo(rec)
	}
	for tag, d := range r.Tags {
		switch {
		case rec.AbsentTags[tag].After(r.Checked):
		case d == "":
			rec.SetAbsent(tag, r.Checked, !r.MayHideContent)
		default:
			delete(rec.AbsentTags, tag)
		}
	}
}

// cacheSignature stores the manifest or index root as a cached image, with those of its blobs that are in blobs.
func (p *Puller) cacheSignature(
	ctx context.Context, subject upstream.Ref, root image.Descriptor, blobs map[digest.Digest]pulled.SignatureBlob,
) error {
	manifest := blobs[root.Digest]
	doc, err := image.Parse(root.MediaType, manifest.Data)
	if err != nil {
		return err
	}
	parts := map[digest.Digest]pulled.SignatureBlob{root.Digest: manifest}
	for _, layer := range doc.Layers {
		if blob, ok := blobs[layer.Digest]; ok {
			parts[layer.Digest] = blob
		}
	}
	if config, ok := deriveConfig(doc); ok {
		parts[doc.Config.Digest] = pulled.SignatureBlob{Data: config, Origin: manifest.Origin}
	}
	defer p.deps.Blobs.NewLease().AddImage(root.Digest).Release() // until it has its record
	for d, blob := range parts {
		part := fetchedDocument{Descriptor: image.Descriptor{Digest: d}, data: blob.Data}
		part.origin = access.ParseOrigin(blob.Origin)
		if err := p.storeDocument(ctx, part); err != nil {
			return err
		}
	}
	return p.deps.Pulled.Add(subject.Name(), root)
}

// deriveConfig reconstructs the config blob of a signature's manifest. The search for signatures does not download it,
// but in an outage the node serves only whole images. cosign's configs follow from their manifests: a bundle has the
// empty config, and a .sig tag has one that lists its payloads. deriveConfig builds both, and returns the one that
// matches the digest in doc.
func deriveConfig(doc *image.Document) (config []byte, ok bool) {
	if doc.Config == nil || image.CheckDigest(doc.Config.Digest) != nil {
		return nil, false
	}
	const zeroTime = `"created":"0001-01-01T00:00:00Z"`
	var payloads []string
	for _, layer := range doc.Layers {
		payloads = append(payloads, strconv.Quote(layer.Digest.String()))
	}
	history := slices.Repeat([]string{"{" + zeroTime + "}"}, len(payloads))
	listing := fmt.Appendf(nil,
		`{"architecture":"",%s,"history":[%s],"os":"","rootfs":{"type":"layers","diff_ids":[%s]},"config":{}}`,
		zeroTime, strings.Join(history, ","), strings.Join(payloads, ","))
	for _, config := range [][]byte{ocispec.DescriptorEmptyJSON.Data, listing} {
		if doc.Config.Digest.Algorithm().FromBytes(config) == doc.Config.Digest {
			return config, true
		}
	}
	return nil, false
}
