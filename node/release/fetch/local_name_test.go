package fetch

import (
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/release/seed"
)

// Upstream images get the names that docker pull would give them.
func TestUpstreamName(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ registry, repo, target, want string }{
		{"docker.io", "library/postgres", "postgres:17", "postgres:17"},
		{"docker.io", "library/postgres", "", "postgres:17"},
		{"docker.io", "grafana/loki", "docker.io/grafana/loki:17", "grafana/loki:17"},
		{"quay.io", "org/app", "quay.io/org/app:17", "quay.io/org/app:17"},
		{"quay.io", "library/app", "quay.io/library/app:17", "quay.io/library/app:17"},
		{"docker.io", "library/postgres", "postgres@sha256:…", ""},
	} {
		s := &ledger.Share{Registry: c.registry, Release: ledger.Release{Repo: c.repo, Tag: "17"}}
		if got := upstreamName(c.target, s); got != c.want {
			t.Errorf("%s/%s, asked for as %s: %q, want %q", c.registry, c.repo, c.target, got, c.want)
		}
		called := seed.NamedImage{Author: "bafk", Release: &s.Release, Share: s}
		if called.Publisher() != "" || called.Sharer() != "bafk" || called.Repo().String() != c.registry+"/"+c.repo {
			t.Errorf("%+v is said to be released", called)
		}
	}
}
