package listing

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// A Cache remembers what maxOutlines documents list, unless that is more than maxOutlineBlobs.
const maxOutlines, maxOutlineBlobs = 20_000, 128

// CachedContent says how much of a cached image is on this node.
type CachedContent struct {
	Platforms []string // all that the image has
	Pulled    []string // those that are complete or, if none is, whose manifest is here
	Here      []string // those that are complete
	Complete  bool     // at least one platform is complete, or the artifact
	Size      int64    // bytes of all that the stored documents list
	Created   time.Time
	Blobs     []api.ShownBlob // the stored documents, and their configs and layers
}

// HasAllPlatforms reports whether every platform is complete.
func (c CachedContent) HasAllPlatforms() bool { return c.Complete && len(c.Here) == len(c.Platforms) }

// Inspect looks for the files of img. A file counts only if a pull of img would get it without a download.
func (c *Cache) Inspect(img CachedImage) CachedContent {
	if img.atMembers != nil {
		return img.atMembers.content
	}
	return c.inspectFor(access.Local, img)
}

// Describe returns the API's form of img, and the result of [Cache.Inspect].
func (c *Cache) Describe(img CachedImage) (*api.Cached, CachedContent) {
	content := c.Inspect(img)
	cached := &api.Cached{
		Repository: img.Repository,
		Tags:       img.Tags,
		LastPull:   img.LastPull,
		Private:    img.Private,
		Intranet:   img.Intranet,
		Complete:   content.Complete,
		Platforms:  content.Here,
		Pinned:     c.deps.IsPinned(img.Root.Digest),
		Blocked:    c.isBlocked(img),
	}
	if img.atMembers != nil {
		cached.OnlyMembers, cached.Members = true, img.atMembers.holders
	}
	return cached, content
}

func (c *Cache) isBlocked(img CachedImage) bool {
	return c.deps.BlockOf(img.PulledAs.Name(), img.Root.Digest) != nil
}

// Documents returns a getter of img's stored manifests and configs. A config may hold secrets, so it reads as empty if
// it needs a client's login. So does a missing one.
func (c *Cache) Documents(img CachedImage) image.Getter {
	return func(ctx context.Context, d image.Descriptor) ([]byte, error) {
		who := access.Requester{Role: access.Local, Approved: pulled.IsDocument(d)}
		if c.gate.Allows(ctx, who, img.Repository, d.Digest) {
			if b, err := c.deps.Content.ReadBlob(d.Digest, image.MaxManifest); err == nil {
				return b, nil
			}
		}
		if !pulled.IsDocument(d) {
			return nil, nil
		}
		return nil, fmt.Errorf("%w: this platform of %s is not cached on this node", api.ErrNotFound, img.Ref())
	}
}

// inspectFor is Inspect for a requester that has the repository's login, if it needs one.
func (c *Cache) inspectFor(role access.Role, img CachedImage) CachedContent {
	return c.inspectAs(access.As(role).WithApproval(), img.Repository, BlobOf(img.Root)).CachedContent
}

func (c *Cache) inspectAs(who access.Requester, repository string, root Blob) *inspection {
	in := &inspection{
		cache:      c,
		who:        who,
		repository: repository,
		isHere:     map[digest.Digest]bool{},
		visited:    map[Blob]bool{},
	}
	in.visit(root, 0)
	if in.Complete { // a manifest alone proves little: the node gets that of its own platform for every client
		in.Pulled = in.Here
	}
	return in
}

// An inspection is a walk through the stored documents of one image.
type inspection struct {
	CachedContent
	cache      *Cache
	who        access.Requester
	repository string
	isHere     map[digest.Digest]bool
	visited    map[Blob]bool
}

func (in *inspection) visit(doc Blob, depth int) {
	if in.visited[doc] || depth > image.MaxDepth {
		return
	}
	in.visited[doc] = true
	if doc.IsManifest {
		in.Platforms = withPlatform(in.Platforms, doc.platform)
	}
	if !in.has(doc) || (!doc.IsManifest && !doc.isIndex) {
		return
	}
	listed, ok := in.cache.Outline(doc.Digest)
	if ok && doc.IsManifest && len(listed) > 0 {
		in.addManifest(doc, listed)
		return
	}
	for _, child := range listed {
		in.visit(child, depth+1)
	}
}

// addManifest adds the stored manifest m. listed are its config and then its layers.
func (in *inspection) addManifest(m Blob, listed []Blob) {
	isComplete := true
	for _, b := range listed {
		isComplete = in.has(b) && isComplete
	}
	if m.IsAttestation {
		return
	}
	if in.has(listed[0]) {
		config := in.cache.config(listed[0].Digest)
		if in.Created = config.created; m.platform == "" {
			m.platform = config.platform
		}
	}
	in.Platforms, in.Pulled = withPlatform(in.Platforms, m.platform), withPlatform(in.Pulled, m.platform)
	if isComplete {
		in.Complete, in.Here = true, withPlatform(in.Here, m.platform)
	}
}

// has reports whether b is stored and allowed. The first call for b adds it to the result.
func (in *inspection) has(b Blob) bool {
	isHere, known := in.isHere[b.Digest]
	if known {
		return isHere
	}
	size, err := in.cache.deps.Layers.Stat(b.Digest)
	isHere = err == nil && size == b.Size && in.cache.gate.Allows(context.Background(), in.who, in.repository, b.Digest)
	in.isHere[b.Digest] = isHere
	if in.Size += b.Size; isHere || !b.IsManifest {
		in.Blobs = append(in.Blobs, api.ShownBlob{Digest: b.Digest.String(), Size: b.Size, Local: isHere})
	}
	return isHere
}

func withPlatform(all []string, platform string) []string {
	if platform == "" || slices.Contains(all, platform) {
		return all
	}
	return append(all, platform)
}

// A Blob is what a Cache remembers of a descriptor.
type Blob struct {
	Digest   digest.Digest
	Size     int64
	platform string

	isIndex, IsManifest, IsAttestation bool
}

// BlobOf returns the Blob that d describes.
func BlobOf(d image.Descriptor) Blob {
	b := Blob{
		Digest:        d.Digest,
		Size:          d.Size,
		isIndex:       image.IsIndex(d.MediaType),
		IsManifest:    image.IsManifest(d.MediaType),
		IsAttestation: d.Platform != nil && d.Platform.OS == "unknown",
	}
	if d.Platform != nil && !b.IsAttestation {
		b.platform = canonicalPlatform(image.FormatPlatform(*d.Platform))
	}
	return b
}

// canonicalPlatform returns the usual spelling of an untrusted os/arch[/variant], or "" if it is malformed.
func canonicalPlatform(text string) string {
	p, err := image.ParsePlatform(text)
	if err != nil {
		return ""
	}
	return image.FormatPlatform(p)
}

// Outline returns the entries of the index d, or the config and the distributable layers of the manifest d.
func (c *Cache) Outline(d digest.Digest) (listed []Blob, ok bool) {
	if listed, ok = c.outlines.Get(d); ok {
		return listed, true
	}
	b, err := c.deps.Content.ReadBlob(d, image.MaxManifest)
	if err != nil {
		return nil, false
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return nil, false
	}
	if doc.Config != nil {
		listed = append(listed, BlobOf(*doc.Config))
	}
	for _, entry := range slices.Concat(doc.Manifests, doc.Layers) {
		if !image.IsForeign(entry.MediaType) {
			listed = append(listed, BlobOf(entry))
		}
	}
	if len(listed) <= maxOutlineBlobs {
		c.outlines.Set(d, listed)
	}
	return listed, true
}

type configSummary struct {
	platform string
	created  time.Time
}

// config summarizes the config d. The summary is empty for an artifact.
func (c *Cache) config(d digest.Digest) configSummary {
	summary, ok := c.configs.Get(d)
	if ok {
		return summary
	}
	if b, err := c.deps.Content.ReadBlob(d, image.MaxManifest); err == nil {
		summary = decodeConfigSummary(b)
		c.configs.Set(d, summary)
	}
	return summary
}

func decodeConfigSummary(b []byte) configSummary {
	var config struct {
		ocispec.Platform
		Created string `json:"created"`
	}
	if json.Unmarshal(b, &config) != nil {
		return configSummary{}
	}
	summary := configSummary{platform: canonicalPlatform(image.FormatPlatform(config.Platform))}
	if at, err := time.Parse(time.RFC3339, config.Created); err == nil && at.Year() > 0 && at.Year() < 9999 {
		summary.created = at.UTC() // JSON cannot encode every year
	}
	return summary
}

// WholePlatforms returns the platforms of image d that this node has completely for who. An artifact has
// the platform "".
//
// lacks has the positions of the entries in the image's index whose manifest or config who cannot get here. It is nil
// only if platforms is.
func (c *Cache) WholePlatforms(who access.Requester, repository string, d digest.Digest) (platforms []string, lacks []int) {
	root, ok := c.root(d)
	if !ok {
		return nil, nil
	}
	in := c.inspectAs(who, repository, root)
	if !in.Complete {
		return nil, nil
	}
	platforms = in.Here[:min(len(in.Here), maxHeldPlatforms)]
	if platforms == nil {
		platforms = []string{""}
	}
	return platforms, in.lackingMetadata(root)
}

// MaxLacking limits the positions that [Cache.WholePlatforms] returns.
const MaxLacking = 64

// lackingMetadata returns the positions of the entries in root whose manifest or config the inspection did not find.
func (in *inspection) lackingMetadata(root Blob) []int {
	lacks := []int{}
	entries, _ := in.cache.Outline(root.Digest)
	for i, m := range entries {
		if !m.IsManifest || !root.isIndex {
			continue
		}
		var listed []Blob
		if in.isHere[m.Digest] {
			listed, _ = in.cache.Outline(m.Digest)
		}
		if len(listed) == 0 || !in.isHere[listed[0].Digest] {
			lacks = append(lacks, i)
		}
	}
	return lacks[:min(len(lacks), MaxLacking)]
}

// root describes the manifest or index d, if it is or was stored.
func (c *Cache) root(d digest.Digest) (Blob, bool) {
	if root, ok := c.roots.Get(d); ok {
		return root, true
	}
	b, err := c.deps.Content.ReadBlob(d, image.MaxManifest)
	if err != nil {
		return Blob{}, false
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return Blob{}, false
	}
	root := BlobOf(image.Descriptor{MediaType: doc.MediaType, Digest: d, Size: int64(len(b))})
	c.roots.Set(d, root)
	return root, true
}
