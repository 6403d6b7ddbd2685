package stick

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// ContentsFile is the name of the file that makes a layout a stick.
	ContentsFile = "dockchain.json"
	logsDir      = "dockchain/logs/"
	extrasFile   = "notices"
	format       = 1

	maxContentsSize = 32 << 20
	maxImages       = 10_000 // with the signatures of releases
	maxAttachments  = 1000   // of one image of another registry
	maxLogs         = 1000
	maxReplaced     = 500 // by one image; the list must fit in maxValueSize
)

// Contents lists what a stick carries.
type Contents struct {
	Format  int               `json:"format"`
	Network string            `json:"network"`      // to which the logs belong
	Written time.Time         `json:"written"`      // by the exporter's clock, and unsigned
	ID      string            `json:"id,omitempty"` // random; later exports into the same folder keep it
	Logs    []ledger.AuthorID `json:"logs"`         // in the order of their import
	Images  []Image           `json:"images"`
}

// identity tells a stick from others. Without an ID, that is the time of its last export.
func (c Contents) identity() string {
	if c.ID == "" && !c.Written.IsZero() {
		return c.Written.UTC().Format(time.RFC3339Nano)
	}
	return fmt.Sprintf("%.64s", c.ID)
}

// An Image is a release, or an image of another registry.
type Image struct {
	Author ledger.AuthorID `json:"author,omitempty"` // only of a release
	// Repo is the repository: "team/app" for a release, and otherwise "quay.io/org/app".
	Repo string `json:"repo"`
	Tag  string `json:"tag,omitempty"`
	// Label is the tag that stood beside the digest, if the image was named by both. Several images can have one label.
	// Of another registry's images, at most one then has it as its Tag.
	Label string           `json:"label,omitempty"`
	Root  image.Descriptor `json:"root"`
	// Blobs has the files of the image's platforms and attachments, and the README and layer indexes of a release.
	Blobs []Blob `json:"blobs"`
	// Artifact means that it has no platform, such as a chart. A later export into the folder may lack its manifest.
	Artifact bool `json:"artifact,omitempty"`
	// Replaces has the digests that stood beside the image's tag or label on the stick that the export named as earlier.
	Replaces []digest.Digest `json:"replaces,omitempty"`
	Since    string          `json:"since,omitempty"` // the [Contents.identity] of that stick

	// The rest is only for images of other registries. The signatures of a release are releases themselves.

	Checked     time.Time    `json:"checked,omitzero"`   // when the registry confirmed the tag
	Private     bool         `json:"private,omitempty"`  // it needed a login
	Unproved    bool         `json:"unproved,omitempty"` // its registry has not shown that it needs none
	Attachments []Attachment `json:"attachments,omitempty"`
}

// A Blob is a file of an image.
type Blob struct {
	Digest digest.Digest `json:"digest"`
	Size   int64         `json:"size"`
	// Omitted means that the blob is a layer that an earlier stick has carried.
	Omitted bool `json:"omitted,omitempty"`

	isLayer bool
}

// An Attachment is a signature, an SBOM or an attestation.
type Attachment struct {
	Root image.Descriptor `json:"root"`
	// Tag is one of cosign's, such as sha256-….sig. Without one, the manifest names its subject.
	Tag string `json:"tag,omitempty"`
}

func (b Blob) descriptor() image.Descriptor { return image.Descriptor{Digest: b.Digest, Size: b.Size} }

func (img Image) isRelease() bool { return img.Author != "" }

// isBeside reports whether img is the release of another release's signatures or referrers.
func (img Image) isBeside() bool { return img.isRelease() && image.IsBesideTag(img.Tag) }

func (img Image) isWhole() bool {
	return !slices.ContainsFunc(img.Blobs, func(b Blob) bool { return b.Omitted })
}

// name returns [AUTHOR/]REPO:TAG, or [AUTHOR/]REPO@DIGEST without a tag.
func (img Image) name() string {
	repo := strings.TrimPrefix(string(img.Author)+"/"+img.Repo, "/")
	if img.Tag == "" {
		return repo + "@" + img.Root.Digest.String()
	}
	return repo + ":" + img.Tag
}

// line returns the name by which img was exported. It identifies img among the images of a stick.
func (img Image) line() string {
	if img.Label == "" {
		return img.name()
	}
	return img.tagName() + "@" + img.Root.Digest.String()
}

// tagName returns [AUTHOR/]REPO:TAG with img's tag or label, or "" if it has neither.
func (img Image) tagName() string {
	img.Tag = cmp.Or(img.Tag, img.Label)
	if img.Tag == "" {
		return ""
	}
	return img.name()
}

// exactName is the name of a release, always with the digest.
func (img Image) exactName() string {
	name, _, _ := strings.Cut(img.name(), "@")
	return name + "@" + img.Root.Digest.String()
}

// ref returns the repository and tag of another registry's image. img must be valid.
func (img Image) ref() upstream.Ref {
	ref, _ := upstream.ParseRef(img.Repo + "@" + img.Root.Digest.String())
	ref.Tag, ref.Digest = img.Tag, ""
	return ref
}

// addBlobs adds those of all that img does not list yet.
func (img *Image) addBlobs(all ...image.Blob) {
	isListed := map[digest.Digest]bool{}
	for _, b := range img.Blobs {
		isListed[b.Digest] = true
	}
	for _, b := range all {
		if !isListed[b.Digest] {
			isListed[b.Digest] = true
			img.Blobs = append(img.Blobs, Blob{Digest: b.Digest, Size: b.Size, isLayer: b.Role == image.RoleLayer})
		}
	}
}

func (img Image) size() (n int64) {
	for _, b := range img.Blobs {
		n += b.Size
	}
	return n
}

// readContents returns the contents of a stick. The error matches fs.ErrNotExist if the layout is no stick.
func readContents(tree *transport.TreeReader) (Contents, error) {
	b, err := readFile(tree, ContentsFile, maxContentsSize)
	if err != nil {
		return Contents{}, err
	}
	return parseContents(b)
}

func readFile(tree *transport.TreeReader, name string, limit int64) ([]byte, error) {
	f, size, err := tree.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if size > limit {
		return nil, fmt.Errorf("%w: %s has more than %d bytes", image.ErrTooLarge, name, limit)
	}
	return io.ReadAll(io.LimitReader(f, limit))
}

func isMissing(err error) bool { return errors.Is(err, fs.ErrNotExist) }

var errNewerFormat = fmt.Errorf("%w: a newer version of dockchain has written %s", api.ErrBadRequest, ContentsFile)

func (c Contents) validate() error {
	switch {
	case c.Format != format:
		return errors.New("it has no format")
	case len(c.Images) > maxImages || len(c.Logs) > maxLogs:
		return fmt.Errorf("a stick has at most %d images and %d logs", maxImages, maxLogs)
	}
	for _, author := range c.Logs {
		if err := checkAuthor(author); err != nil {
			return err
		}
	}
	for _, img := range c.Images {
		if err := img.validate(); err != nil {
			return fmt.Errorf("%.200q: %w", img.name(), err)
		}
	}
	return nil
}

// checkAuthor accepts only an ID in its canonical form, because it names a folder.
func checkAuthor(author ledger.AuthorID) error {
	if parsed, err := ledger.ParseAuthorID(string(author)); err != nil || parsed != author {
		return fmt.Errorf("%.80q is no author's id", author)
	}
	return nil
}

func (img Image) validate() error {
	errs := []error{image.CheckDescriptor(img.Root)}
	if img.Tag != "" && img.Label != "" && img.Tag != img.Label {
		return errors.New("its tag and label differ")
	}
	img.Tag = cmp.Or(img.Tag, img.Label)
	if img.isRelease() {
		ref, err := image.ParseRef(img.exactName())
		if err == nil && (ref.Repo != img.Repo || ref.Tag != img.Tag) {
			err = image.ErrBadReference
		}
		errs = append(errs, checkAuthor(img.Author), err)
	} else {
		ref, err := upstream.ParseRef(img.name())
		if err == nil && (ref.Name() != img.Repo || ref.Tag != img.Tag) {
			err = api.ErrBadRegistryReference
		}
		errs = append(errs, err)
	}
	for _, b := range img.Blobs {
		if err := image.CheckDigest(b.Digest); err != nil || b.Size < 0 || b.Size > 1<<50 {
			return fmt.Errorf("%.80q is no blob", b.Digest)
		}
	}
	if len(img.Replaces) > maxReplaced {
		return fmt.Errorf("an image replaces at most %d others", maxReplaced)
	}
	for _, d := range img.Replaces {
		errs = append(errs, image.CheckDigest(d))
	}
	if len(img.Attachments) > maxAttachments {
		return fmt.Errorf("an image has at most %d attachments", maxAttachments)
	}
	for _, a := range img.Attachments {
		if a.Tag != "" && !image.IsBesideTag(a.Tag) {
			return fmt.Errorf("%.200q is no tag of cosign", a.Tag)
		}
		errs = append(errs, image.CheckDescriptor(a.Root))
	}
	return cmp.Or(errs...)
}
