package fetch

import (
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

func TestStep(t *testing.T) {
	t.Parallel()
	for made, want := range map[string]string{
		"/bin/sh -c apt-get update":                       "RUN apt-get update",
		"/bin/sh -c #(nop) COPY file:81ee in /bin/hello ": "COPY file:81ee in /bin/hello",
		"/bin/sh -c #(nop)  CMD [\"bash\"]":               "CMD [\"bash\"]",
		"RUN /bin/sh -c apk add curl # buildkit":          "RUN apk add curl",
		"COPY . /app # buildkit":                          "COPY . /app",
		"RUN |1 VERSION=3 /bin/sh -c make # buildkit":     "RUN |1 VERSION=3 /bin/sh -c make",
		"bazel build //:image":                            "bazel build //:image",
		"":                                                "Imported from -",
	} {
		if got := stepOf(ocispec.History{CreatedBy: made, Comment: "Imported from -"}); got != want {
			t.Errorf("%q is shown as %q, want %q", made, got, want)
		}
	}
}

// readConfig accepts arbitrary bytes, and returns an empty summary for an invalid config.
func FuzzReadConfig(f *testing.F) {
	f.Add([]byte(`{"os":"linux","architecture":"amd64","config":{"User":"1000","ExposedPorts":{"80/tcp":{}},"Cmd":["sh"]},"history":[{"created_by":"/bin/sh -c true"},{"empty_layer":true}]}`))
	f.Add([]byte(`{}`))
	f.Add([]byte(`{"history":null,"config":{"Env":[null]}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		d := readConfig(b)
		for _, s := range d.steps {
			if len(s) > len(b) {
				t.Errorf("a step of %d bytes out of %d", len(s), len(b))
			}
		}
	})
}
