package engine

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

func TestNoEngine(t *testing.T) {
	for name, host := range map[string]string{
		"no socket":    "unix://" + filepath.Join(t.TempDir(), "docker.sock"),
		"no such form": "carrier-pigeon://127.0.0.1:1",
	} {
		t.Setenv("DOCKER_HOST", host)
		if _, err := Open(t.Context()); !errors.Is(err, ErrNoEngine) {
			t.Errorf("%s: %v", name, err)
		}
	}
	broken := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no", http.StatusForbidden)
	}))
	defer broken.Close()
	t.Setenv("DOCKER_HOST", "tcp://"+strings.TrimPrefix(broken.URL, "http://"))
	if _, err := Open(t.Context()); !errors.Is(err, ErrNoEngine) {
		t.Errorf("no entry: %v", err)
	}
}

func TestIsDown(t *testing.T) {
	open := func(host string) error {
		t.Setenv("DOCKER_HOST", host)
		_, err := Open(t.Context())
		return err
	}
	stopped := httptest.NewServer(nil)
	stopped.Close()
	for err, want := range map[error]bool{
		nil: false,
		open("unix://" + filepath.Join(t.TempDir(), "none")):   false,
		open("tcp://" + stopped.Listener.Addr().String()):      true,
		&net.DNSError{IsNotFound: true}:                        false,
		&net.DNSError{IsTemporary: true}:                       false,
		&net.DNSError{IsTimeout: true}:                         true,
		errors.New("stderr=ssh: Could not resolve hostname b"): false,
		ErrNotAllowed: true,
	} {
		if got := IsDown(err); got != want {
			t.Errorf("IsDown(%v) = %t", err, got)
		}
	}
}

func TestStoppedContextIsDown(t *testing.T) {
	desktop, err := At("unix://" + filepath.Join(t.TempDir(), "removed.sock"))
	if err != nil {
		t.Fatal(err)
	}
	desktop.Context = "desktop-linux"
	if _, err := desktop.Open(t.Context()); !IsDown(err) || !errors.Is(err, ErrNoEngine) {
		t.Errorf("Open = %v, want an Engine that is down", err)
	}
}

func TestRootlessDockerAndUnknownContextAreDown(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("XDG_RUNTIME_DIR", dir)
	t.Setenv("DOCKER_CONFIG", dir)
	t.Setenv("DOCKER_CONTEXT", "mistyped")
	for _, host := range []string{"unix://" + dir + "/docker.sock", ""} {
		t.Setenv("DOCKER_HOST", host)
		if _, err := Open(t.Context()); !IsDown(err) {
			t.Errorf("with DOCKER_HOST=%q, Open = %v; want an Engine that is down", host, err)
		}
	}
}

func TestLoadResult(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]string{
		"":                               "",
		`{"stream":"Loaded image: x\n"}`: "",
		`{"stream":"a"}{"errorDetail":{"message":"no space"},"error":"no space"}`: "no space",
		`<html>`: "reading the Engine's answer",
		`{"errorDetail":{"message":"` + strings.Repeat("x", 5000) + `"}}`: "xxx…",
	} {
		err := loadResult(strings.NewReader(answer), func(string) {})
		if got := fmt.Sprint(err); (err == nil) != (want == "") || !strings.Contains(got, want) && err != nil || len(got) > 2*maxLoadMessage {
			t.Errorf("%.60q: %.100q, want %q", answer, got, want)
		}
	}
}

func FuzzLoadResult(f *testing.F) {
	f.Add(`{"stream":"x"}{"errorDetail":{"message":"y"}}`)
	f.Add(`{"progressDetail":{"current":1}}`)
	f.Fuzz(func(_ *testing.T, answer string) {
		_ = loadResult(strings.NewReader(answer), func(string) {})
	})
}
