//go:build e2e

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// TestVulncheck runs .ci/vulncheck with the real govulncheck, on a small program and a local database.
func TestVulncheck(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("jq"); err != nil {
		t.Fatalf("%v: install Debian's package jq", err)
	}
	for _, c := range []struct {
		name, symbol, exempt, database, want string
		passes                               bool
	}{
		{"not called", "RuneCount", "", "db", "", true},
		{"called", "RuneLen", "", "db", "vulnerable: GO-2000-0001 in stdlib", false},
		{"exempt", "RuneLen", "GO-2000-0001 It is harmless.", "db", "It is harmless.", true},
		{"another is exempt", "RuneLen", "GO-2000-00011 It is harmless.", "db", "vulnerable:", false},
		{"no reason", "RuneLen", "GO-2000-0001 ", "db", "a space and a reason", false},
		{"no database", "RuneCount", "", "missing", "missing", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := vulnerableProject(t, c.symbol, c.exempt)
			database := "file://" + filepath.Join(dir, c.database)
			cmd := exec.CommandContext(t.Context(), "bash", filepath.Join(dir, ".ci/vulncheck"), "-db", database, ".")
			out, err := cmd.CombinedOutput()
			if (err == nil) != c.passes || !strings.Contains(string(out), c.want) {
				t.Errorf("want success: %t, and %q; got %v:\n%s", c.passes, c.want, err, out)
			}
		})
	}
}

// vulnerableProject returns a directory with the script, its exceptions, a program that calls utf8.RuneLen, and a
// database (https://go.dev/doc/security/vuln/database) with one advisory for the given symbol of that package.
func vulnerableProject(t *testing.T, symbol, exempt string) string {
	t.Helper()
	script, err := os.ReadFile("../../.ci/vulncheck")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	err = os.CopyFS(dir, fstest.MapFS{
		".ci/vulncheck":         {Data: script},
		".ci/vulncheck-exempt":  {Data: []byte(exempt)},
		"go.mod":                {Data: []byte("module example.com/app\ngo 1.26\n")},
		"main.go":               {Data: []byte(`package main; import "unicode/utf8"; func main() { utf8.RuneLen(0) }`)},
		"db/index/db.json":      {Data: []byte(`{}`)},
		"db/index/modules.json": {Data: []byte(`[{"path": "stdlib", "vulns": [{"id": "GO-2000-0001"}]}]`)},
		"db/ID/GO-2000-0001.json": {Data: fmt.Appendf(nil, `{"id": "GO-2000-0001", "affected": [{
			"package": {"name": "stdlib", "ecosystem": "Go"},
			"ranges": [{"type": "SEMVER", "events": [{"introduced": "0"}]}],
			"ecosystem_specific": {"imports": [{"path": "unicode/utf8", "symbols": [%q]}]}}]}`, symbol)},
	})
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
