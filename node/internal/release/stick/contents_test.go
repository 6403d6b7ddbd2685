package stick

import (
	"context"
	"encoding/json"
	"io/fs"
	"reflect"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

var someManifest = image.Descriptor{MediaType: ocispec.MediaTypeImageManifest, Digest: digest.FromString("manifest"), Size: 8}

func contentsWith(change func(*Contents)) []byte {
	c := Contents{Format: format, Images: []Image{{
		Repo: "quay.io/org/app", Tag: "1", Root: someManifest, Blobs: []Blob{{Digest: someManifest.Digest, Size: 8}},
	}}}
	change(&c)
	b, _ := json.Marshal(c)
	return b
}

func TestParseContentsRefuses(t *testing.T) {
	t.Parallel()
	if _, err := parseContents(contentsWith(func(*Contents) {})); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*Contents){
		"a later format":              func(c *Contents) { c.Format++ },
		"a log outside the stick":     func(c *Contents) { c.Logs = append(c.Logs, "../../etc") },
		"a blob outside the stick":    func(c *Contents) { c.Images[0].Blobs[0].Digest = "sha256:../../key" },
		"a negative size":             func(c *Contents) { c.Images[0].Blobs[0].Size = -1 },
		"an author's name as a host":  func(c *Contents) { c.Images[0].Repo = "alice/app" },
		"an attachment that is a tag": func(c *Contents) { c.Images[0].Attachments = []Attachment{{someManifest, "latest"}} },
		"too many images":             func(c *Contents) { c.Images = make([]Image, maxImages+1) },
	} {
		if _, err := parseContents(contentsWith(change)); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}

// Accepted contents survive encoding, and name no file outside the stick.
func FuzzParseContents(f *testing.F) {
	f.Add(contentsWith(func(*Contents) {}))
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := parseContents(b)
		if err != nil {
			return
		}
		for _, author := range c.Logs {
			if !fs.ValidPath(logsDir+string(author)) || strings.Contains(string(author), "/") {
				t.Errorf("the log %q was accepted", author)
			}
		}
		for _, img := range c.Images {
			if !img.isRelease() && img.ref().Name() != img.Repo {
				t.Errorf("%q becomes %q", img.Repo, img.ref())
			}
		}
		again, err := json.Marshal(c)
		if err != nil {
			return // a year that JSON cannot write
		}
		if _, err := parseContents(again); err != nil {
			t.Errorf("%s: %v", again, err)
		}
	})
}

// Whatever another tool has written, an image gets a valid name or none.
func FuzzForeignLayout(f *testing.F) {
	index := `[{"mediaType":"` + ocispec.MediaTypeImageIndex + `","digest":"` + someManifest.Digest.String() + `","size":8,"annotations":{` +
		`"org.opencontainers.image.ref.name":"` + image.ReferrersTag(someManifest.Digest) + `"}}]`
	f.Add([]byte(index), []byte(`{"schemaVersion":2,"manifests":`+index+`}`), "quay.io/org/app:1")
	f.Fuzz(func(t *testing.T, list, document []byte, as string) {
		var entries []image.Descriptor
		if json.Unmarshal(list, &entries) != nil {
			return
		}
		layout, _ := readLayout(t.Context(), entries, func(context.Context, image.Descriptor) ([]byte, error) { return document, nil })
		for _, root := range layout.images {
			if img, err := nameImage(root, as, len(layout.images)); err == nil && (img.validate() != nil || img.isRelease()) {
				t.Errorf("got %+v", img)
			}
		}
	})
}

func FuzzParseUpstream(f *testing.F) {
	f.Add("index.docker.io/postgres:17@" + someManifest.Digest.String())
	f.Fuzz(func(t *testing.T, name string) {
		ref, tag, err := parseUpstream(name, name)
		if img := (Image{Repo: ref.Name(), Tag: tag, Root: someManifest}); err == nil && img.validate() != nil {
			t.Errorf("%q becomes %+v", name, img)
		}
	})
}

// hauler gives a signature its image's name, and tells them apart by the annotation "kind".
func TestHaulerLayout(t *testing.T) {
	t.Parallel()
	entry := func(name, kind string) image.Descriptor {
		d := someManifest
		d.Digest = digest.FromString(name + kind)
		d.Annotations = map[string]string{containerdName: name, ocispec.AnnotationRefName: strings.TrimPrefix(name, "quay.io/"), "kind": kind}
		return d
	}
	app, signature := entry("quay.io/org/app:1", "dev.hauler/image"), entry("quay.io/org/app:1", "dev.hauler/sigs")
	entries := []image.Descriptor{signature, app, entry("quay.io/org/db:1", "dev.hauler/sigs")}
	layout, err := readLayout(t.Context(), entries, func(context.Context, image.Descriptor) ([]byte, error) { return nil, fs.ErrNotExist })
	if err != nil || len(layout.images) != 1 {
		t.Fatalf("got %+v, %v", layout, err)
	}
	if img, err := nameImage(layout.images[0], "", 1); err != nil || img.name() != "quay.io/org/app:1" {
		t.Errorf("the image is %q, %v", img.name(), err)
	}
	want := []Attachment{{plain(signature), image.ReferrersTag(app.Digest) + ".sig"}}
	if got := layout.attachmentsOf(app, app.Digest); !reflect.DeepEqual(got, want) {
		t.Errorf("its attachments are %+v, want %+v", got, want)
	}
}
