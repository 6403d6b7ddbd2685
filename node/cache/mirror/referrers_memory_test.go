package mirror

import (
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// listOf returns an answer that lists one referrer for each letter of names. Its letter is also its artifact type.
func listOf(scope access.Scope, filter, names string) referrersAnswer {
	origin := access.Origin{Source: access.FromRegistry, Scope: scope, Repository: "quay.io/org/app"}
	list := &pulled.ReferrerList{ArtifactType: filter, Origin: origin.String()}
	for _, name := range strings.Split(names, "") {
		list.Manifests = append(list.Manifests, image.Descriptor{Digest: digest.FromString(name), ArtifactType: name})
	}
	return referrersAnswer{list: list, concernsNode: scope == access.NodeLogin}
}

func TestRecallReferrers(t *testing.T) {
	t.Parallel()
	const nothing = "-"
	open := func(names string) referrersAnswer { return listOf(access.Public, "", names) }
	login := func(names string) referrersAnswer { return listOf(access.NodeLogin, "", names) }
	refusedOthers, refusedNode := referrersAnswer{}, referrersAnswer{concernsNode: true}
	type answers = []referrersAnswer
	for _, tt := range []struct {
		name         string
		answers      answers
		filter       string
		node, runner string // what each gets; the runner may pull only referrer a
	}{
		{"public", answers{open("ab")}, "", "ab", "ab"},
		{"empty", answers{open("")}, "", "", ""},
		{"deleted", answers{open("ab"), open("b")}, "", "b", "b"},
		{"with a login", answers{login("ab")}, "", "ab", "a"},
		{"no public referrer", answers{open("a"), login("b")}, "", "b", nothing},
		{"refused to others", answers{open("a"), refusedOthers, login("a")}, "", "a", nothing},
		{"public again", answers{open("a"), refusedOthers, open("a")}, "", "a", "a"},
		{"refused to the node", answers{open("a"), refusedNode}, "", nothing, nothing},
		{"filtered later", answers{open("ab")}, "b", "b", "b"},
		{"only one type is known", answers{listOf(access.Public, "a", "a")}, "", nothing, nothing},
		{"that type", answers{listOf(access.Public, "a", "a")}, "a", "a", "a"},
		{"one type is deleted", answers{open("ab"), listOf(access.Public, "a", "")}, "", "b", "b"},
		{"one type opens no other", answers{login("ab"), listOf(access.Public, "a", "a")}, "", "ba", "a"},
	} {
		var rec pulled.ReferrersRecord
		for _, a := range tt.answers {
			a.applyTo(&rec)
		}
		for role, want := range map[access.Role]string{access.Local: tt.node, access.Served: tt.runner} {
			facts := referrersFacts{
				artifactType: tt.filter,
				isNode:       role == access.Local,
				mayRead:      func(d image.Descriptor) bool { return d.ArtifactType == "a" },
			}
			if rec.List != nil {
				origin := access.ParseOrigin(rec.List.Origin)
				facts.mayReadList = access.Decide(access.As(role), origin.Repository, origin) == access.Allow
			}
			list, _, ok := recallReferrers(rec, facts)
			got := ""
			for _, d := range list {
				got += d.ArtifactType
			}
			if !ok {
				got = nothing
			}
			if got != want {
				t.Errorf("%s: role %d gets %q, want %q", tt.name, role, got, want)
			}
		}
	}
}
