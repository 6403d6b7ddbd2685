package released_test

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// checkLines checks that current still has every line of file. With -update, it adds the new lines to the file.
func checkLines(t *testing.T, file string, current []string) {
	t.Helper()
	promised := string(readFile(t, file))
	if promised == "" && !*update {
		t.Errorf("%s promises nothing", file)
	}
	for line := range strings.Lines(promised) {
		if line = strings.TrimSpace(line); !slices.Contains(current, line) {
			t.Errorf("%q was released, and is gone or has changed", line)
		}
	}
	if *update && !t.Failed() {
		lines := slices.Compact(slices.Sorted(slices.Values(current)))
		if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func readFile(t testing.TB, file string) []byte {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
