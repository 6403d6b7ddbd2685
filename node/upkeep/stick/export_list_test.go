package stick

import (
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

func TestRepeatedExportProvesImage(t *testing.T) {
	t.Parallel()
	first, second := []Blob{{Digest: digest.FromString("amd64")}}, []Blob{{Digest: digest.FromString("arm64")}}
	isUnprovedAfter := func(blobs []Blob) bool {
		l := newImageList([]Image{{Repo: "quay.io/org/app", Tag: "1", Blobs: first, Unproved: true}})
		l.add(Image{Repo: "quay.io/org/app", Tag: "1", Blobs: blobs})
		return l.images[0].Unproved
	}
	if isUnprovedAfter(first) {
		t.Error("the image stays unproved")
	}
	if !isUnprovedAfter(second) {
		t.Error("another platform has proved the first")
	}
}

// All lines have one tag. "@a" names the digest a beside it, "a" names the tag alone, which is then a, and "!" names the
// tag alone and fails. A slash begins another export into the same folder.
func TestWhichImageGetsTag(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ lines, images, tagged string }{
		{"@a", "a", "a"},
		{"@a @a", "a", "a"},
		{"@a @b", "ab", ""},
		{"@a @b @a", "ab", ""},
		{"@a b", "ab", "b"},
		{"b @a", "ba", "b"},
		{"@a !", "a", ""},
		{"a / b", "b", "b"},
		{"@a / @b", "ab", "b"},
		{"@a / b", "ab", "b"},
		{"a / @b", "ab", "a"},
		{"a @a / b", "ba", "b"},
		{"@a /", "a", "a"},
	} {
		var all []Image
		for export := range strings.SplitSeq(c.lines, "/") {
			l, claims := newImageList(slices.Clone(all)), tagClaims{}
			for line := range strings.FieldsSeq(export) {
				d, hasDigest := strings.CutPrefix(line, "@")
				img, claimed := Image{Repo: "quay.io/org/db", Tag: "17", Root: image.Descriptor{Digest: digest.Digest(d)}}, ""
				if hasDigest {
					img.Tag, img.Label, claimed = "", "17", d
				}
				claims.add(img.tagName(), digest.Digest(claimed))
				if line != "!" {
					l.add(img)
				}
			}
			all = l.withTags(claims)
		}
		var images, tagged string
		for _, img := range all {
			images += string(img.Root.Digest)
			if img.Tag != "" {
				tagged += string(img.Root.Digest)
			}
		}
		if images != c.images || tagged != c.tagged {
			t.Errorf("%q gives the images %q, of which %q have the tag; want %q and %q", c.lines, images, tagged, c.images, c.tagged)
		}
	}
}
