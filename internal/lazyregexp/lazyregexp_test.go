package lazyregexp

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestEveryExpressionCompiles compiles the argument of every call to New in the module. An invalid expression would
// otherwise panic only at its first use.
func TestEveryExpressionCompiles(t *testing.T) {
	t.Parallel()
	call := regexp.MustCompile("(?:lazyregexp\\.New|lazyRegexp)\\(`([^`]*)`")
	lineBreak := regexp.MustCompile("` \\+\\s+`") // between the parts of a long expression
	found := 0
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, m := range call.FindAllStringSubmatch(lineBreak.ReplaceAllString(string(source), ""), -1) {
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
