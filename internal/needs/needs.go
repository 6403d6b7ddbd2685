// Package needs skips tests on machines that lack something:
//
//	gpg := needs.Program(t, "gpg")
//
// With DOCKCHAIN_REQUIRE_CLIENTS=1 such tests fail instead, and with DOCKCHAIN_REQUIRE_DOCKER=1 those that
// need a Docker Engine. Skipped tests are listed in the file that DOCKCHAIN_SKIPPED names, so that another
// run can try exactly these.
package needs

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Program finds a program that a test runs.
func Program(t testing.TB, name string) (path string) {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(t, name+" is not installed")
	}
	return path
}

// Missing skips a test, because this machine lacks something.
func Missing(t testing.TB, why ...any) {
	t.Helper()
	skip(t, "DOCKCHAIN_REQUIRE_CLIENTS", why)
}

// Tool skips a test that would first build a program of others, which takes a minute, unless clients are required.
func Tool(t testing.TB, name string) {
	t.Helper()
	if os.Getenv("DOCKCHAIN_REQUIRE_CLIENTS") != "1" {
		Missing(t, name+" is built only with DOCKCHAIN_REQUIRE_CLIENTS=1")
	}
}

// Time skips a test that keeps the processor busy for more than a second or waits long, unless tests were
// chosen with -run or clients are required. .ci/run runs it each time, or as .ci/rare says.
func Time(t testing.TB) {
	t.Helper()
	if os.Getenv("DOCKCHAIN_REQUIRE_CLIENTS") != "1" && flag.Lookup("test.run").Value.String() == "" {
		Missing(t, "it takes long: go test -run . runs it too")
	}
}

// Docker skips a test, because no Docker Engine answers.
func Docker(t testing.TB, why ...any) {
	t.Helper()
	skip(t, "DOCKCHAIN_REQUIRE_DOCKER", append([]any{"no Docker Engine answers:"}, why...))
}

func skip(t testing.TB, unless string, why []any) {
	t.Helper()
	if os.Getenv(unless) == "1" {
		t.Fatal(append(why, "; "+unless+"=1 forbids to skip this test")...)
	}
	if list := os.Getenv("DOCKCHAIN_SKIPPED"); list != "" {
		if err := note(list, t.Name()); err != nil {
			t.Fatal(err)
		}
	}
	t.Skip(why...)
}

// note adds a line to the list: the package's directory below the module's, and the test.
func note(list, test string) error {
	dir, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("noting a skipped test: %w", err)
	}
	top := dir
	for {
		if _, err := os.Stat(filepath.Join(top, "go.mod")); err == nil {
			break
		}
		up := filepath.Dir(top)
		if up == top {
			return fmt.Errorf("noting a skipped test: no go.mod above %s", dir)
		}
		top = up
	}
	below, err := filepath.Rel(top, dir)
	if err != nil {
		return fmt.Errorf("noting a skipped test: %w", err)
	}
	f, err := os.OpenFile(list, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o666)
	if err != nil {
		return fmt.Errorf("noting a skipped test: %w", err)
	}
	if _, err := fmt.Fprintf(f, "./%s %s\n", filepath.ToSlash(below), test); err != nil {
		return fmt.Errorf("noting a skipped test: %w", err)
	}
	return f.Close()
}
