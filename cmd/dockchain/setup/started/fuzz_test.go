package started

import (
	"strings"
	"testing"
)

// A command line is read from units and files of settings without a way to fail.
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
