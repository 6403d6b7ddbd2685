package released

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// CompareLines checks that current still has every line of file. If update is set, it adds the new lines to the file.
func CompareLines(t testing.TB, file string, update bool, current []string) {
	t.Helper()
	promised, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if len(promised) == 0 && !update {
		t.Errorf("%s promises nothing", file)
	}
	for line := range strings.Lines(string(promised)) {
		if line = strings.TrimSpace(line); !slices.Contains(current, line) {
			t.Errorf("%q was released, and is gone or has changed", line)
		}
	}
	if update && !t.Failed() {
		lines := slices.Compact(slices.Sorted(slices.Values(current)))
		if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
