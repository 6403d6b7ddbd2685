package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestRevokeAsksOnTerminal(t *testing.T) {
	t.Parallel()
	s := newSeat(t, "revoke-"+randomName())
	s.serve(t)
	program, layout := filepath.Join(t.TempDir(), "program"), filepath.Join(t.TempDir(), "oci")
	writeFile(t, program, "hello")
	if _, err := buildLayout(t.Context(), layout, program, "test"); err != nil {
		t.Fatal(err)
	}
	for _, ref := range []string{"me/app:1", "me/app:2", "me/app:3", "me/app:4", "me/app:5"} {
		s.output(t, "publish", "oci:"+layout, "--as", ref)
	}
	answer := func(answer, line string) string {
		return control.ReplaceAllString(s.answers(t, 80, answer, strings.Fields(line)...), "")
	}
	wantPhrases(t, answer("n", "revoke me/app:1"), "Revoke me/app:1? [y/N]", "nothing was signed")
	wantPhrases(t, answer("n", "revoke key 5ae3f4c1 --last-valid 1"), "after entry 1? [y/N]", "nothing was signed")
	wantPhrases(t, answer("y", "revoke me/app:1"), "app:1 in entry")
	wantPhrases(t, answer("n", "revoke me/app:2 --yes"), "app:2 in entry")
	wantPhrases(t, s.output(t, "revoke", "me/app:3"), "app:3 in entry")
	wantPhrases(t, answer("n", "revoke me/app:4 -o json"), `"entry":`)
	s.env = append(s.env, "CI=true")
	wantPhrases(t, answer("n", "revoke me/app:5"), "app:5 in entry")
}
