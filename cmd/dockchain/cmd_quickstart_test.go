package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
)

func TestQuickstart(t *testing.T) {
	checkQuickstart(t, false)
}

// checkQuickstart runs the command. With docker, it must also run its image in the Engine.
func checkQuickstart(t *testing.T, docker bool) {
	t.Helper()
	t.Setenv("TMPDIR", t.TempDir())
	var out, told strings.Builder
	u := newUI(&out, &told)
	if code := execute(t.Context(), []string{"quickstart", "-o", "json"}, u, noEnv); code != 0 {
		t.Fatalf("exit code %d\n%s", code, told.String())
	}
	var res quickstartResult
	if err := json.Unmarshal([]byte(out.String()), &res); err != nil {
		t.Fatalf("%v in %s", err, out.String())
	}
	if !strings.HasPrefix(res.Magnet, "magnet:?xt=urn:btih:") || digest.Digest(res.Digest).Validate() != nil || res.Author == "" {
		t.Errorf("got %+v", res)
	}
	if !res.Verdict.Accepted || len(res.Verdict.Reasons) == 0 || res.BytesFromPeers == 0 {
		t.Errorf("got %+v", res)
	}
	if res.DockerRan != docker {
		t.Errorf("docker_ran %v, an Engine answers: %v", res.DockerRan, docker)
	}
	for _, step := range []string{"start", "build", "publish", "search", "join", "fetch", "verify", "export", "docker"} {
		if _, ok := res.Seconds[step]; !ok {
			t.Errorf("no seconds for %s", step)
		}
	}
	if left, _ := filepath.Glob(os.Getenv("TMPDIR") + "/*"); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestScriptHasNoSharedLibraries(t *testing.T) {
	t.Parallel()
	text := filepath.Join(t.TempDir(), "script")
	writeFile(t, text, "#!/bin/sh\n")
	if loader, libraries, err := sharedLibraries(text); loader != "" || libraries != nil || err != nil {
		t.Errorf("a script needs %q, %v, %v", loader, libraries, err)
	}
}

func TestBuildLayoutIsReproducible(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	program := filepath.Join(dir, "program")
	writeFile(t, program, "the same")
	var roots []digest.Digest
	for _, name := range []string{"a", "b"} {
		layout := filepath.Join(dir, name)
		if _, err := buildLayout(t.Context(), layout, program, "v1"); err != nil {
			t.Fatal(err)
		}
		root, err := layoutRoot(layout)
		if err != nil {
			t.Fatal(err)
		}
		roots = append(roots, root)
	}
	if roots[0] != roots[1] {
		t.Errorf("got %v", roots)
	}
}

func TestBareLink(t *testing.T) {
	t.Parallel()
	const bare = "magnet:?xt=urn:btih:0123456789abcdef0123456789abcdef01234567"
	for _, link := range []string{bare, bare + "&dn=a&x.pe=127.0.0.1:1"} {
		if got := bareLink(link); got != bare {
			t.Errorf("got %s", got)
		}
	}
}
