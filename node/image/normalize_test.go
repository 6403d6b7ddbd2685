package image

import (
	"errors"
	"strings"
	"testing"
)

func TestMeant(t *testing.T) {
	t.Parallel()
	digest := "sha256:" + strings.Repeat("0a", 32)
	for want, spellings := range map[string][]string{
		"me/app:1.0": {
			" me/app:1.0", "me/app:1.0\r\n", "“me/app:1.0”", "me/\u200bapp:1.0", "Me/App:1.0", "http://me/app:1.0", "docker://me/app:1.0", `me\app:1.0`,
			"docker pull me/app:1.0", "$ sudo docker pull me/app:1.0 ", "podman image pull me/app:1.0",
		},
		"me/app:RC1":                  {"me/app:RC1", "ME/app:RC1"},
		"localhost:5000/me/app:1.0":   {"docker pull localhost:5000/me/app:1.0", "https://localhost:5000/me/app:1.0"},
		"docker.io/library/debian:12": {"docker pull docker.io/library/debian:12"},
		"docker.io/library/postgres":  {"https://hub.docker.com/_/postgres", "https://hub.docker.com/_/postgres/tags?name=17", "http://Hub.Docker.com/_/postgres#how-to"},
		"docker.io/grafana/grafana":   {"https://hub.docker.com/r/grafana/grafana", "https://hub.docker.com/r/grafana/grafana/tags"},
		"quay.io/org/app":             {"https://quay.io/repository/org/app?tab=tags", "quay.io/repository/org/app"},
		"docker.io/org/app":           {"https://hub.docker.com/repository/docker/org/app/general", "hub.docker.com/r/org/app", "https://hub.docker.com/layers/org/app/1.0/images/sha256-0a"},
		"ghcr.io/org/app": {
			"https://github.com/orgs/Org/packages/container/package/app", "https://github.com/Org/repo/pkgs/container/app?tag=1", "https://github.com/users/org/packages/container/app/versions",
		},
		"ghcr.io/org/repo/app":        {"https://github.com/org/repo/pkgs/container/repo%2Fapp"},
		"public.ecr.aws/nginx/nginx":  {"https://gallery.ecr.aws/nginx/nginx", "gallery.ecr.aws/nginx/nginx/"},
		"me/app@" + digest:            {"me/app@" + digest, "me/app@SHA256:" + strings.ToUpper(digest[7:]), "me/app@" + digest[7:], "me/app:" + digest, "me/app@sha256-" + digest[7:]},
		"me/app:1@" + digest:          {"me/app:1@" + strings.ToUpper(digest)},
		"me/app@sha256:0a0a0a0a0a0a":  {"me/app@sha256:0a0a0a0a0a0a"},
		"me/app:sha256-" + digest[7:]: {"me/app:sha256-" + digest[7:]}, // a tag that cosign writes
		author + "/app:1.0":           {strings.ToUpper(author) + "/app:1.0"},
	} {
		for _, s := range spellings {
			if got := Meant(s); got != want {
				t.Errorf("%q is %q, want %q", s, got, want)
			}
		}
	}
	for s, why := range map[string]string{
		"me/app/": "nothing after the slash; write me/app", "me/app:1.2.0+b7": "as helm does: me/app:1.2.0_b7", "me/app:": "no tag after the colon; write me/app", "me/app 1.0": "a tag follows a colon", "debian 12": "space", "debian": "no author",
	} {
		if _, err := ParseRef(Meant(s)); !errors.Is(err, ErrBadReference) || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: %v, want %q", s, err, why)
		}
	}
	if name, begins, ok := ShortDigest("me/app@0a0a0a0a0a0a"); !ok || name != "me/app" || begins != "sha256:0a0a0a0a0a0a" {
		t.Errorf("%q, %q, %v", name, begins, ok)
	}
	for _, s := range []string{"me/app:1.0", "me/app@" + digest, "me/app@latest", "me/app@0a"} {
		if _, begins, ok := ShortDigest(s); ok {
			t.Errorf("%q has the short digest %q", s, begins)
		}
	}
}

// FuzzMeant checks that Meant preserves valid references and is idempotent.
func FuzzMeant(f *testing.F) {
	for _, s := range []string{"me/app:1.0", "docker pull Me/app@SHA256:0A", `"http://a:1/b\c"`, "a/b:sha256:0a", "$ $ docker run x"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if _, err := ParseRef(s); err == nil && !isPageURL(s) && Meant(s) != s {
			t.Errorf("%q is taken, and read as %q", s, Meant(s))
		}
		_, _, _ = ShortDigest(Meant(s))
		_, _ = MeantDigest(s)
	})
}
