package rules_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	skipCall = regexp.MustCompile(`\b(t|tb|b|f)\.Skip(f|Now)?\(`)
	// needsMachine matches code that needs more than Go and git, or whose checks depend on who runs it.
	needsMachine    = regexp.MustCompile(`\btestenv\.(Program|Root)\(|\btool\.New\(|/(gpgtest|sandbox)"\n`)
	scriptCondition = regexp.MustCompile(`(?m)^(\[!?[\w:]+\] +\S|skip\b|stop\b).*`)
)

// No test skips, and a test without the tag e2e does not depend on the machine.
func TestSameChecksEverywhere(t *testing.T) {
	t.Parallel()
	files := 0
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() && path != root && strings.HasPrefix(e.Name(), ".") {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, "_test.go") && !strings.HasSuffix(path, ".txtar") {
			return nil
		}
		files++
		src, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if strings.HasSuffix(path, ".txtar") {
			script, _, _ := bytes.Cut(src, []byte("\n-- "))
			if line := scriptCondition.Find(script); line != nil {
				t.Errorf("%s has a line that does not always run: %s", path, line)
			}
			return nil
		}
		if call := skipCall.Find(src); call != nil {
			t.Errorf("%s calls %s): give the test the tag e2e, and let it fail", path, call)
		}
		constraint, _, _ := bytes.Cut(src, []byte("\n"))
		tagged := bytes.HasPrefix(constraint, []byte("//go:build ")) && bytes.Contains(constraint, []byte(" e2e"))
		if use := needsMachine.Find(src); use != nil && !tagged {
			t.Errorf("%s uses %s without the tag e2e", path, bytes.Trim(use, "/\"(\n"))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if files < 500 {
		t.Errorf("found only %d test files", files)
	}
}
