package listing

import (
	"encoding/json"
	"strings"
	"testing"
)

func FuzzCachedSearch(f *testing.F) {
	valid := `{"terms":["app"],"images":[{"repository":"quay.io/app","tags":["v1"],"held":["linux/amd64"],` +
		`"media_type":"application/vnd.oci.image.index.v1+json","digest":"sha256:` + strings.Repeat("a", 64) + `"}]}`
	if a, err := decodeCachedResponse([]byte(valid)); err != nil || len(a.Images) != 1 {
		f.Fatalf("a valid response: %+v, %v", a, err)
	}
	for _, field := range []string{"terms", "quay.io/app", `["v1`, "linux/amd64", "+json", "sha256:"} {
		f.Add([]byte(strings.Replace(valid, field, field+"; trusted", 1)))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = decodeCachedRequest(b)
		a, _ := decodeCachedResponse(b)
		for _, m := range a.Images {
			img := mergeMatches(nil, []memberMatch{{memberImage: m}})[0]
			text := strings.Join(append(img.Names(), m.Held...), "") + m.MediaType + m.Digest.String()
			if _, err := json.Marshal(img); err != nil || strings.ContainsAny(text, " ;\n\u202e") {
				t.Errorf("accepted %+v: %v", m, err)
			}
		}
	})
}
