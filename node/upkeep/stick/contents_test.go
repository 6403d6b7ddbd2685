package stick

import (
	"encoding/json"
	"io/fs"
	"runtime"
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
		"a replaced image's bad name": func(c *Contents) { c.Images[0].Replaces = []digest.Digest{"latest"} },
		"too many images":             func(c *Contents) { c.Images = make([]Image, maxImages+1) },
	} {
		if _, err := parseContents(contentsWith(change)); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}

// A file of the largest size, filled with empty entries at any level, is refused before they take up memory. The test is
// not parallel, because it counts the allocations of the process.
func TestParseContentsCountsEntries(t *testing.T) {
	for _, c := range []struct{ before, entry, after string }{
		{`"images":[`, `{}`, `]`},
		{`"imageſ":[`, `{}`, `]`},
		{`"logs":[`, `""`, `]`},
		{`"other":[`, `{}`, `]`},
		{``, `"other":{}`, ``},
		{`"images":[{"blobs":[`, `{}`, `]}]`},
		{`"images":[{"attachments":[`, `{}`, `]}]`},
		{`"images":[`, `{"attachments":[{}` + strings.Repeat(`,{}`, maxAttachments-1) + `]}`, `]`},
		{`"images":[{"replaces":[`, `""`, `]}]`},
		{`"images":[{"root":{"urls":[`, `""`, `]}}]`},
		{`"images":[{"attachments":[{"root":{"urls":[`, `""`, `]}}]}]`},
	} {
		entries := strings.Repeat(c.entry+",", (maxContentsSize-10_000)/(len(c.entry)+1)) + c.entry
		b := []byte(`{"format":1,` + c.before + entries + c.after + `}`)
		var start, end runtime.MemStats
		runtime.ReadMemStats(&start)
		_, err := parseContents(b)
		runtime.ReadMemStats(&end)
		if used := (end.TotalAlloc - start.TotalAlloc) >> 20; err == nil || used > 16 {
			t.Fatalf("%s%.20s: got %.200v after allocating %d MiB, want an error within 16", c.before, c.entry, err, used)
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
func FuzzNameImage(f *testing.F) {
	f.Add("localhost:5000/quay.io/org/app:1", "1", "")
	f.Add("", "app:1", "quay.io/org/app:1")
	f.Fuzz(func(t *testing.T, name, tag, as string) {
		root := someManifest
		root.Annotations = map[string]string{containerdName: name, ocispec.AnnotationRefName: tag}
		if img, err := nameImage(root, as, 1); err == nil && (img.validate() != nil || img.isRelease()) {
			t.Errorf("got %+v", img)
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
