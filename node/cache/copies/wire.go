package copies

import (
	"crypto/sha256"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/completion"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Members keep copies of the site's images with three requests of one operation:
//
//	spread  {"planner":"12D3…"}                               → {"takes":true,"zone":"a","held":{"9f86…":5000}}
//	spread  {"take":[{"key":"9f86…","holders":["12D3…"]}]}    → {}
//	spread  {"describe":"9f86…"}                              → {"name":"quay.io/org/app","root":…}
//
// A key stands for one platform of one image. An age is the time since the last use, or since the registry confirmed a
// tag, in milliseconds. A member mentions only the images that any member may copy from it. Unknown fields are ignored.
type (
	copiesRequest struct {
		Planner  peer.ID     `json:"planner,omitempty"`
		Take     []copyOrder `json:"take,omitempty"`
		Describe string      `json:"describe,omitempty"`
	}
	copyOrder struct {
		Key     string    `json:"key"`
		Holders []peer.ID `json:"holders"` // the one with the latest use first
	}
	copyInventory struct {
		Takes bool             `json:"takes,omitempty"` // it accepts orders
		Zone  string           `json:"zone,omitempty"`
		Held  map[string]int64 `json:"held,omitempty"` // ages by key
		// Borrowed has the held images that it would lose if containerd removed them.
		Borrowed map[string]bool `json:"borrowed,omitempty"`
		// Declined has the images that it takes only if their age is lower than this one.
		Declined map[string]int64 `json:"declined,omitempty"`
		Pinned   map[string]bool  `json:"pinned,omitempty"` // these are in use, whatever their age
		// TagSets has, for held images, the hash of its own tags, and then those of the sets that it has copied.
		TagSets map[string][]uint32 `json:"tag_sets,omitempty"`
	}
	copyDescription struct {
		Name       string           `json:"name"` // HOST/REPO, as a client spelled it
		Renamed    string           `json:"renamed,omitempty"`
		Root       image.Descriptor `json:"root"`
		Manifest   image.Descriptor `json:"manifest"` // Root, or one that it lists
		Age        int64            `json:"age"`
		Restricted bool             `json:"restricted,omitempty"`
		Tags       []tags.Copy      `json:"tags,omitempty"`
		MoreTags   []tags.Copy      `json:"more_tags,omitempty"` // beyond the limit of Tags, or unverified
		TagSet     uint32           `json:"tag_set,omitempty"`
		Metadata   []digest.Digest  `json:"metadata,omitempty"` // the manifests and configs of Root that it has
	}
)

const (
	// maxCopyKeys limits each list of an inventory, so that all fit into MaxViewResponse.
	maxCopyKeys = 3500
	// maxCopyOrders limits the orders in a request and those that wait. maxOrderHolders limits the holders in one.
	maxCopyOrders, maxOrderHolders = 100, 3
	// maxCopyTags limits the tags of one image, and maxTagSets its copied sets of tags.
	maxCopyTags, maxTagSets = 2000, 64
)

func (q copiesRequest) Validate() error {
	isBad := func(o copyOrder) bool { return len(o.Key) != sha256.Size || len(o.Holders) > maxOrderHolders }
	if len(q.Take) > maxCopyOrders || slices.ContainsFunc(q.Take, isBad) {
		return errors.New("invalid orders for copies")
	}
	return nil
}

func (a copyInventory) Validate() error {
	for _, ages := range []map[string]int64{a.Held, a.Declined} {
		for key, age := range ages {
			if len(ages) > maxCopyKeys || len(key) != sha256.Size || !isCopyAge(age) {
				return errors.New("invalid list of copies")
			}
		}
	}
	return site.CheckZone(a.Zone)
}

func (d copyDescription) Validate() error {
	isBad := func(t tags.Copy) bool {
		ref, err := upstream.ParseRef(d.Name + ":" + t.Tag)
		return err != nil || ref.Name() != d.Name || ref.Tag != t.Tag || !isCopyAge(t.Age) || !isCopyAge(t.Slack)
	}
	if isBad(tags.Copy{Tag: image.DefaultTag, Age: d.Age}) ||
		len(d.Tags) > listing.MaxMemberTags || slices.ContainsFunc(d.Tags, isBad) ||
		len(d.MoreTags) > maxCopyTags || slices.ContainsFunc(d.MoreTags, isBad) || len(d.Metadata) > completion.MaxMetadata ||
		!pulled.IsDocument(d.Root) || !image.IsManifest(d.Manifest.MediaType) ||
		max(d.Root.Size, d.Manifest.Size) > image.MaxManifest {
		return errors.New("invalid description of a copy")
	}
	return errors.Join(image.CheckDescriptor(d.Root), image.CheckDescriptor(d.Manifest))
}

func isCopyAge(age int64) bool { return age >= 0 && age <= tags.MaxAge.Milliseconds() }

// copyAge returns the age of t, rounded up.
func copyAge(now, t time.Time) int64 {
	return (min(now.Sub(t).Abs(), tags.MaxAge) + time.Millisecond - 1).Milliseconds()
}

func copyKey(id listing.ImageID, manifest digest.Digest) string {
	return listing.ImageID{Repository: id.Key(), Digest: manifest}.Key()
}

func tagSetOf(img listing.CachedImage) uint32 {
	return crc32.ChecksumIEEE([]byte(strings.Join(img.Tags, " ")))
}
