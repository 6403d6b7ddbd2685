package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestProxyExport(t *testing.T) {
	t.Parallel()
	const u = "http://me:a,b@proxy.example:3128"
	for args, want := range map[string]map[string]string{
		"":                                   {},
		"--proxy me:a,b@proxy.example:3128/": {"HTTPS_PROXY": u, "https_proxy": u, "HTTP_PROXY": u, "http_proxy": u},
		"--no-proxy .lan --no-proxy ::/0":    {"NO_PROXY": ".lan,::/0", "no_proxy": ".lan,::/0"},
	} {
		got := map[string]string{}
		_, o, err := resolved(t, nil, strings.Fields(args)...)
		err = errors.Join(err, o.proxy.export(func(name, value string) error { got[name] = value; return nil }))
		if d := cmp.Diff(want, got); err != nil || d != "" {
			t.Errorf("%s: %v (-want +got):\n%s", args, err, d)
		}
	}
}

func TestBadProxyHidesPassword(t *testing.T) {
	t.Parallel()
	for _, value := range []string{
		"ftp://me:hunter2@h", "http://me:hunter2@:3128", "me:hunter2#@h", "http://me:1/hunter2@h", "me:hunter2@h:99999",
	} {
		_, o, err := resolved(t, nil, "--proxy", value)
		err = errors.Join(err, o.proxy.export(func(string, string) error { return nil }))
		if !errors.Is(err, errBadProxy) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want only %v", value, err, errBadProxy)
		}
	}
	for _, value := range []string{`http://me:hunter2@h`, `["me:hunter2@h"]`, `{ https = "me:hunter2@h" }`} {
		_, err := decodeConfig("proxy = " + value)
		if said := fmt.Sprint(err); strings.Contains(said, "hunter2") {
			t.Errorf("%s: the password is in %s", value, said)
		}
	}
}

func TestProxyPasswordWarning(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		url, arg string
		mode     os.FileMode
		want     bool
	}{
		"no password":  {"h:1", "h:1", 0o644, false},
		"flag":         {"me:pw@h:1", "--proxy=me:pw@h:1", 0o600, true},
		"public file":  {"me:pw@h:1", "run", 0o644, true},
		"private file": {"me:pw@h:1", "run", 0o640, false},
	} {
		file := fileConfig{values: map[string]any{"proxy": tt.url}, path: filepath.Join(t.TempDir(), "config.toml")}
		writeFile(t, file.path, "")
		if err := os.Chmod(file.path, tt.mode); err != nil {
			t.Fatal(err)
		}
		if got := (proxyOptions{url: tt.url}).passwordWarning([]string{tt.arg}, file); (got != "") != tt.want {
			t.Errorf("%s: got %q, want a warning: %t", name, got, tt.want)
		}
	}
}

func FuzzParseProxyURL(f *testing.F) {
	f.Add("me:p%23@[::1]:3128")
	f.Fuzz(func(t *testing.T, s string) {
		if u, err := parseProxyURL(s); err == nil && strings.Contains(u.Host, "@") {
			t.Errorf("%q has the host %q", s, u.Host)
		}
	})
}
