package started

import (
	"strings"
	"testing"
)

// Parsing flags from units and environment files never panics.
func FuzzFlags(f *testing.F) {
	f.Add([]byte("[Service]\nExecStart=/usr/bin/dockerd -H fd:// '--registry-mirror=x y' $OPTIONS\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		for _, a := range append(parseAssignments(text), unitSettings(text)...) {
			for _, f := range parseFlags(shellWords(a.text), "here", true) {
				if strings.Contains(f.Name, "=") {
					t.Fatalf("%q has the flag %q", text, f.Name)
				}
			}
		}
	})
}
