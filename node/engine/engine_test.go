package engine

import (
	"errors"
	"fmt"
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
