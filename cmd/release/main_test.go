package main

import (
	"strings"
	"testing"
)

func TestOptions(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"-only zip":             "-only zip: want one or more of tar,deb,rpm",
		"-arch arm,armv7":       "-arch arm,armv7: want one or more of amd64,arm64,arm",
		"-version 1.2":          "want one such as v1.2.3",
		"-program x":            "name it with -arch",
		"deb":                   "only flags are expected",
		"-program no -arch arm": "no such file",
	} {
		if err := run(t.Context(), append([]string{"-out", t.TempDir()}, strings.Fields(line)...)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", line, err, want)
		}
	}
}
