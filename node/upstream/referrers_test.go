package upstream

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
)

const (
	aSignature = "application/vnd.example.signature"
	anSBOM     = "application/vnd.example.sbom"
)

// referrer is a descriptor as registries list it.
func referrer(artifactType, of string) string {
	return fmt.Sprintf(`{"mediaType":%q,"digest":%q,"size":3,"artifactType":%q}`, ocispec.MediaTypeImageManifest, digest.FromString(of), artifactType)
}

func giveReferrers(w http.ResponseWriter, list string) {
	w.Header().Set("Content-Type", ocispec.MediaTypeImageIndex)
	_, _ = fmt.Fprintf(w, `{"schemaVersion":2,"mediaType":%q,"manifests":[%s]}`, ocispec.MediaTypeImageIndex, list)
}

func subjectOf(ref Ref) Ref {
	ref.Tag, ref.Digest = "", digest.FromString("subject")
	return ref
}

// The referrers list is complete, whether or not the registry paginates and filters.
func TestReferrers(t *testing.T) {
	t.Parallel()
	ref := subjectOf(serve(t, func(w http.ResponseWriter, r *http.Request) {
		if want := "/v2/org/app/referrers/" + digest.FromString("subject").String(); r.URL.Path != want {
			t.Errorf("asked for %s, want %s", r.URL.Path, want)
		}
		if r.URL.Query().Get("token") == "" {
			w.Header().Set("Link", `<`+r.URL.Path+`?token=a,b>; rel="next"`)
			giveReferrers(w, referrer(aSignature, "1")+","+referrer(anSBOM, "2"))
			return
		}
		giveReferrers(w, referrer(aSignature, "3"))
	}))
	c := newClient(t, Config{})
	for artifactType, want := range map[string][]string{"": {"1", "2", "3"}, aSignature: {"1", "3"}, "application/x-none": {}} {
		got, err := c.Referrers(t.Context(), ref, artifactType)
		if err != nil || got == nil || len(got) != len(want) {
			t.Fatalf("of type %q: %v %v, want %v", artifactType, got, err, want)
		}
		for i, d := range got {
			if d.Digest != digest.FromString(want[i]) {
				t.Errorf("of type %q: %s at %d", artifactType, d.Digest, i)
			}
		}
	}
}

// Responses from registries without a referrers API become api.ErrRegistryNotFound, so that clients fall back to the
// tag.
func TestReferrersWithoutList(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]http.HandlerFunc{
		"404": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNotFound) },
		"400": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) },
		"405": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusMethodNotAllowed) },
		"a page for people": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
			_, _ = io.WriteString(w, "<html>")
		},
	} {
		ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, "/referrers/") {
				answer(w, r)
				return
			}
			giveManifest(w)
		})
		c := newClient(t, Config{})
		if _, _, err := c.Manifest(t.Context(), ref); err != nil { // the image itself is there
			t.Fatal(err)
		}
		if got, err := c.Referrers(t.Context(), subjectOf(ref), ""); !errors.Is(err, api.ErrRegistryNotFound) {
			t.Errorf("%s: %v %v", name, got, err)
		}
	}
}

// An endless or invalid referrers list is an error, and denied access stays api.ErrRegistryDenied.
func TestReferrersRefused(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		answer http.HandlerFunc
		want   error
	}{
		"endless": {func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Link", `<?again=1>; rel="next"`)
			giveReferrers(w, "")
		}, api.ErrRegistryUnreachable},
		"no index": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", ocispec.MediaTypeImageIndex)
			_, _ = io.WriteString(w, manifest)
		}, api.ErrRegistryUnreachable},
		"denied": {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }, api.ErrRegistryDenied},
	} {
		if got, err := newClient(t, Config{}).Referrers(t.Context(), subjectOf(serve(t, c.answer)), ""); !errors.Is(err, c.want) {
			t.Errorf("%s: %v %v, want %v", name, got, err, c.want)
		}
	}
}
