package intoto

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
)

var (
	image     = digest.FromString("image")
	statement = `{"_type":"https://in-toto.io/Statement/v0.1","predicateType":"https://example.org/scan",` +
		`"subject":[{"digest":{"sha256":"` + image.Encoded() + `"}}],"predicate":{"a":"???"}}`
	envelope = envelopeOf(statement, base64.StdEncoding)
)

func envelopeOf(payload string, e *base64.Encoding) string {
	return `{"payloadType":"application/vnd.in-toto+json","payload":"` + e.EncodeToString([]byte(payload)) + `"}`
}

var files = []struct {
	name, text string
	want       int
	fails      bool
}{
	{"version 0.1", statement, 1, false},
	{"version 1", strings.Replace(statement, "v0.1", "v1", 1), 1, false},
	{"envelope", envelope, 1, false},
	{"URL alphabet", envelopeOf(statement, base64.RawURLEncoding), 1, false},
	{"bundle", `{"dsseEnvelope":` + envelope + `}`, 1, false},
	{"older bundle", `{"base64Signature":"` + base64.StdEncoding.EncodeToString([]byte(envelope)) + `"}`, 1, false},
	{"lines", envelope + "\n" + statement + "\n", 2, false},
	{"array", "[" + envelope + "," + statement + "]", 2, false},
	{"bare predicate", `{"payload":"x","subject":"y","mediaType":1}`, 0, false},
	{"not JSON", "# Title", 0, false},
	{"truncated line", envelope + "\n" + envelope[:20], 0, true},
	{"malformed subject", `{"_type":"https://in-toto.io/Statement/v1","subject":"x"}`, 0, true},
	{"other payload", envelopeOf("{}", base64.StdEncoding), 0, true},
	{"signature only", `{"mediaType":"application/vnd.dev.sigstore.bundle.v0.3+json","messageSignature":{}}`, 0, true},
	{"nested too deeply", `{"dsseEnvelope":{"dsseEnvelope":` + envelope + `}}`, 0, true},
}

func TestParse(t *testing.T) {
	t.Parallel()
	for _, tt := range files {
		all, err := Parse([]byte(tt.text))
		if len(all) != tt.want || (err != nil) != tt.fails {
			t.Errorf("%s: got %d statements and error %v", tt.name, len(all), err)
		}
		for _, s := range all {
			if !s.IsAbout(image) || s.IsAbout(digest.FromString("other")) || string(s.Predicate) != `{"a":"???"}` {
				t.Errorf("%s: got %+v", tt.name, s)
			}
		}
	}
}

// Parsed statements are still recognized after they are encoded again.
func FuzzParse(f *testing.F) {
	for _, tt := range files {
		f.Add([]byte(tt.text))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		all, _ := Parse(file)
		b, err := json.Marshal(all)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := Parse(b); err != nil || len(again) != len(all) {
			t.Errorf("%d statements became %d: %v", len(all), len(again), err)
		}
	})
}
