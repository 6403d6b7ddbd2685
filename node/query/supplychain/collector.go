package supplychain

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// subject is the image, or one of its platforms.
type subject struct {
	digest   digest.Digest
	platform string // "" for the image
}

// attachment is one signature, SBOM, report or other document.
type attachment struct {
	subject subject
	typ     string // its predicate type, or else its artifact type or media type
	entry   uint64 // the log entry that signs it

	age       int // number of possible reports that follow it in its list
	ageInType int // number of attachments of its type that follow it there

	// At most one of these says where its content is.
	predicate      []byte
	manifest, file image.Descriptor
	get            image.Getter

	isRead bool
	content
}

// hasScanType reports whether a's type announces a vulnerability report.
func (a *attachment) hasScanType() bool {
	kind, _ := classify(a.typ)
	return kind == kindScan
}

// mayBeScan reports whether a's type leaves that open. Scanners' own formats have no agreed type.
func (a *attachment) mayBeScan() bool {
	kind, _ := classify(a.typ)
	return kind == kindScan || kind == api.AttachedOther
}

// A collector gathers the attachments of one image, within the package's limits.
type collector struct {
	img     Image
	reports *lru.LRU[reportKey, content]

	found        []*attachment
	platforms    platformList
	isIncomplete bool
	seen, reads  int
	bytes        int64
}

// addList adds the attachments of one list, which has the oldest first.
func (c *collector) addList(list []*attachment) {
	age, ageInType := 0, map[string]int{}
	for _, a := range slices.Backward(list) {
		if c.seen++; c.seen > maxAttachments {
			c.isIncomplete = true
			return
		}
		if d := cmp.Or(a.manifest.Digest, a.file.Digest); d != "" && c.img.IsWithdrawn(d) {
			continue
		}
		a.age = age
		a.ageInType = ageInType[a.typ]
		ageInType[a.typ]++
		if a.mayBeScan() {
			age++
		}
		c.found = append(c.found, a)
	}
}

func (c *collector) addAttestations() {
	var list []*attachment
	for _, a := range c.img.Attestations {
		list = append(list, &attachment{
			subject:   subject{digest: c.img.Root.Digest},
			typ:       a.PredicateType,
			entry:     a.Entry,
			predicate: a.Predicate,
		})
	}
	c.addList(list)
}

// addPlatforms adds the attachments of the platforms in the image's index.
func (c *collector) addPlatforms(ctx context.Context) {
	index := c.readList(ctx, c.img.Get, c.img.Root)
	c.platforms = platformsOf(index)
	platforms := map[string]subject{} // by digest
	for _, s := range c.platforms.all {
		if len(platforms) == maxPlatforms {
			c.isIncomplete = true
			break
		}
		if c.img.IsWithdrawn(s.digest) {
			continue
		}
		platforms[s.digest.String()] = s
		c.addTagsOf(ctx, s)
	}
	for _, m := range index.Manifests {
		s, ok := platforms[m.Annotations["vnd.docker.reference.digest"]]
		if ok && image.IsAttestation(m) && !c.img.IsWithdrawn(m.Digest) {
			c.addRelease(ctx, s, Release{Root: m, Entry: c.img.Entry, Get: c.img.Get})
		}
	}
}

// addTagsOf adds the referrers of s, and what cosign has stored for it under tags.
func (c *collector) addTagsOf(ctx context.Context, s subject) {
	for _, suffix := range []string{"", ".sig", ".att", ".sbom"} {
		r, err := c.img.ByTag(ctx, image.ReferrersTag(s.digest)+suffix)
		if err == nil {
			c.addRelease(ctx, s, r)
		} else if !errors.Is(err, ErrAbsent) {
			c.isIncomplete = true
		}
	}
}

// addRelease adds the referrers that an index lists, or the files of a manifest.
func (c *collector) addRelease(ctx context.Context, s subject, r Release) {
	doc := c.readList(ctx, r.Get, r.Root)
	var list []*attachment
	for _, m := range oldestFirst(doc.Manifests) {
		typ := cmp.Or(predicateTypeOf(m.Annotations), m.ArtifactType, m.MediaType)
		list = append(list, &attachment{subject: s, typ: typ, entry: r.Entry, manifest: m, get: r.Get})
	}
	for _, file := range doc.Layers {
		typ := cmp.Or(predicateTypeOf(file.Annotations), file.MediaType)
		list = append(list, &attachment{subject: s, typ: typ, entry: r.Entry, file: file, get: r.Get})
	}
	c.addList(list)
}

// oldestFirst sorts referrers by their creation time, if all have one. Those that were copied from another registry can
// be in any order.
func oldestFirst(referrers []image.Descriptor) []image.Descriptor {
	created := map[digest.Digest]int64{}
	for _, d := range referrers {
		t := firstDate(d.Annotations[ocispec.AnnotationCreated])
		if t.IsZero() {
			return referrers
		}
		created[d.Digest] = t.Unix()
	}
	slices.SortStableFunc(referrers, func(a, b image.Descriptor) int {
		return cmp.Compare(created[a.Digest], created[b.Digest])
	})
	return referrers
}

// readList reads an index or manifest that lists attachments. If that fails, it returns an empty one.
func (c *collector) readList(ctx context.Context, get image.Getter, d image.Descriptor) *image.Document {
	doc, err := c.readManifest(ctx, get, d)
	if err != nil {
		c.isIncomplete = true
		return &image.Document{}
	}
	return doc
}

func (c *collector) readManifest(ctx context.Context, get image.Getter, d image.Descriptor) (*image.Document, error) {
	if err := c.reserve(d); err != nil {
		return nil, err
	}
	b, err := read(ctx, get, d)
	if err != nil {
		return nil, err
	}
	return image.Parse(d.MediaType, b)
}

// reserve counts a read of d against the limits.
func (c *collector) reserve(d image.Descriptor) error {
	if d.Size > image.MaxManifest || c.bytes+d.Size > maxBytes || c.reads == maxReads {
		return image.ErrTooLarge
	}
	c.reads++
	c.bytes += d.Size
	return nil
}

// read returns blob d, which must have the size that was reserved for it.
func read(ctx context.Context, get image.Getter, d image.Descriptor) ([]byte, error) {
	b, err := get(ctx, d)
	if err == nil && int64(len(b)) != d.Size {
		return nil, image.ErrBadManifest
	}
	return b, err
}

// readReports reads the attachments that may be scans. It starts with the newest of every type in every list, so that
// the limits cut off only old ones.
func (c *collector) readReports(ctx context.Context) {
	slices.SortStableFunc(c.found, func(a, b *attachment) int { return cmp.Compare(a.ageInType, b.ageInType) })
	var kept []*attachment
	for _, a := range c.found {
		var err error
		isRecent := a.ageInType < maxPerList*c.platforms.countIn(a.subject)
		isInLog := len(a.predicate) > 0 // so it costs no request
		if a.mayBeScan() && (isRecent || isInLog) {
			err = c.readReport(ctx, a)
		}
		if !errors.Is(err, errWithdrawn) {
			kept = append(kept, a)
		}
	}
	c.found = kept
}

var errWithdrawn = errors.New("the attachment's file is revoked or blocked")

// readReport fills in a's content, and its type if the content names a better one.
func (c *collector) readReport(ctx context.Context, a *attachment) error {
	if len(a.predicate) > 0 {
		a.isRead = true
		a.content = c.parseLogged(a.predicate)
		return nil
	}
	if a.manifest.Digest != "" {
		if err := c.findFile(ctx, a); err != nil {
			return err
		}
	}
	if !a.mayBeScan() || !mayBeReport(a.file) {
		a.isRead = a.get != nil // an attestation by digest has no file here
		return nil
	}
	if err := c.reserve(a.file); err != nil {
		return err
	}
	key := reportKey{a.file.Digest, a.subject.digest}
	parsed, ok := c.reports.Get(key)
	if !ok {
		b, err := read(ctx, a.get, a.file)
		if err != nil {
			return err
		}
		parsed = parseFile(b, a.subject.digest)
		c.reports.Set(key, parsed)
	}
	a.isRead = true
	a.content = parsed
	a.typ = cmp.Or(parsed.predicateType, a.typ)
	return nil
}

// parseLogged parses the predicate of a log entry, or remembers it.
func (c *collector) parseLogged(predicate []byte) content {
	key := reportKey{file: digest.FromBytes(predicate)}
	parsed, ok := c.reports.Get(key)
	if !ok {
		parsed = parsePredicate(predicate)
		c.reports.Set(key, parsed)
	}
	return parsed
}

// findFile reads the manifest of the referrer a, and notes its first file.
func (c *collector) findFile(ctx context.Context, a *attachment) error {
	doc, err := c.readManifest(ctx, a.get, a.manifest)
	if err != nil || len(doc.Layers) == 0 {
		return err
	}
	a.file = doc.Layers[0]
	if c.img.IsWithdrawn(a.file.Digest) {
		return errWithdrawn
	}
	if isGenericType(a.manifest.ArtifactType) {
		a.typ = a.file.MediaType
	}
	a.typ = cmp.Or(predicateTypeOf(doc.Annotations), predicateTypeOf(a.file.Annotations), a.typ)
	return nil
}
