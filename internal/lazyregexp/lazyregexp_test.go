package lazyregexp

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestEveryExpressionCompiles finds the calls of New in the module. An expression that does not
// parse would otherwise wait for the first user who needs it.
func TestEveryExpressionCompiles(t *testing.T) {
	t.Parallel()
	call := regexp.MustCompile("(?:lazyregexp\\.New|lazyRegexp)\\(`([^`]*)`")
	found := 0
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, m := range call.FindAllStringSubmatch(string(source), -1) {
			found++
			if _, err := regexp.Compile(m[1]); err != nil {
				t.Errorf("%s: %v", path, err)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if found < 50 {
		t.Errorf("only %d expressions were found", found)
	}
}
