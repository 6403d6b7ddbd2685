package main

import (
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

func TestPushUsesDockerLogin(t *testing.T) {
	inner := registry.New(registry.Logger(log.New(t.Output(), "", 0)))
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "a" || password != "b" {
			w.Header().Set("WWW-Authenticate", "Basic")
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		inner.ServeHTTP(w, r)
	}))
	defer s.Close()
	host, config, dir := s.Listener.Addr().String(), t.TempDir(), t.TempDir()
	t.Setenv("DOCKER_CONFIG", config)
	ref := host + "/dockchain:1"
	if _, err := openTarget(ref); !strings.Contains(fmt.Sprint(err), "docker login "+host) {
		t.Errorf("without a login: %v", err)
	}
	login := fmt.Appendf(nil, `{"auths": {%q: {"auth": "YTpi"}}}`, host)
	if err := os.WriteFile(filepath.Join(config, "config.json"), login, 0o600); err != nil {
		t.Fatal(err)
	}
	digest := written(t, dir, "program")
	to, err := openTarget(ref)
	if err == nil {
		err = to.push(t.Context(), dir, digest)
	}
	if err != nil {
		t.Fatal(err)
	}
	got, err := remote.Head(to.tag, remote.WithAuthFromKeychain(authn.DefaultKeychain))
	if err != nil || !strings.HasSuffix(to.installCommand(digest), "image="+ref+"@"+got.Digest.String()) {
		t.Errorf("%s; the registry has %v, %v", to.installCommand(digest), got, err)
	}
}

func TestParsePlatforms(t *testing.T) {
	t.Parallel()
	for list, want := range map[string]string{
		"linux/amd64":              "linux/amd64",
		"X86_64, linux/arm64/v8":   "linux/amd64 linux/arm64",
		"linux/arm,linux/arm/v7":   "linux/arm linux/arm",
		"linux/arm/v6":             "",
		"linux/amd64,darwin/arm64": "",
		"":                         "",
	} {
		if got, err := parsePlatforms(list); strings.Join(got, " ") != want || (err != nil) != (want == "") {
			t.Errorf("%q: %v, %v", list, got, err)
		}
	}
}

func FuzzParsePlatforms(f *testing.F) {
	f.Add("X86_64, linux/arm/v7")
	f.Fuzz(func(t *testing.T, list string) {
		names, _ := parsePlatforms(list)
		if again, _ := parsePlatforms(strings.Join(names, ",")); !slices.Equal(names, again) {
			t.Errorf("%q gives %v, and then %v", list, names, again)
		}
	})
}
