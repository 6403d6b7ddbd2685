package needs_test

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/needs"
)

// A test without its program is skipped and listed, and fails where nothing may be missing.
func TestMissing(t *testing.T) {
	list := filepath.Join(t.TempDir(), "skipped")
	t.Setenv("DOCKCHAIN_SKIPPED", list)
	t.Setenv("DOCKCHAIN_REQUIRE_CLIENTS", "")
	if path := needs.Program(t, "go"); !filepath.IsAbs(path) {
		t.Errorf("go is at %q", path)
	}
	var skipped bool
	t.Run("lacking", func(t *testing.T) {
		defer func() { skipped = t.Skipped() }()
		needs.Program(t, "no-such-program")
	})
	if got, err := os.ReadFile(list); err != nil || !skipped || string(got) != "./internal/needs TestMissing/lacking\n" {
		t.Errorf("skipped: %t, and listed as %q, %v", skipped, got, err)
	}
}

// A long test runs if it was asked for or if nothing may be missing.
func TestTime(t *testing.T) {
	t.Setenv("DOCKCHAIN_SKIPPED", "")
	chosen := flag.Lookup("test.run").Value
	defer chosen.Set(chosen.String())
	for _, c := range []struct {
		run, required string
		want          bool
	}{{"", "", false}, {".", "", true}, {"", "1", true}} {
		t.Setenv("DOCKCHAIN_REQUIRE_CLIENTS", c.required)
		if err := chosen.Set(c.run); err != nil {
			t.Fatal(err)
		}
		ran := false
		t.Run("long", func(t *testing.T) {
			needs.Time(t)
			ran = true
		})
		if ran != c.want {
			t.Errorf("-run %q, clients required %q: ran %t", c.run, c.required, ran)
		}
	}
}
