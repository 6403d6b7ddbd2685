package testenv

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// recorder is a testing.TB that records a fatal error instead of failing.
type recorder struct {
	testing.TB
	fatal string
}

func (r *recorder) Fatalf(format string, args ...any) { r.fatal = fmt.Sprintf(format, args...) }

func TestProgram(t *testing.T) {
	if path := Program(t, "go"); !filepath.IsAbs(path) {
		t.Errorf("go is at %q", path)
	}
	t.Setenv("PATH", t.TempDir())
	for program, want := range map[string]string{
		"aria2c": "this test needs aria2c: apt-get install aria2",
		"skopeo": "this test needs skopeo: apt-get install skopeo",
	} {
		r := &recorder{TB: t}
		if Program(r, program); r.fatal != want {
			t.Errorf("got %q, want %q", r.fatal, want)
		}
	}
}

func TestSample(t *testing.T) {
	cases := make([]int, 100)
	for i := range cases {
		cases[i] = i
	}
	t.Setenv("DOCKCHAIN_NIGHTLY", "")
	if d := cmp.Diff([]int{13, 40, 60, 89}, Sample(t, cases, 4)); d != "" {
		t.Errorf("the sample changed (-want +got):\n%s", d)
	}
	t.Setenv("DOCKCHAIN_NIGHTLY", "1")
	if got := Sample(t, cases, 4); len(got) != len(cases) {
		t.Errorf("got %d cases at night, want all", len(got))
	}
}
