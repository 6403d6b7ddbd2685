package tags

import (
	"context"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/upstream"
)

type fixedRoutes struct {
	verifies, isThisMachine bool
	alias                   string
}

func (r fixedRoutes) Alias(upstream.Ref) string                        { return r.alias }
func (r fixedRoutes) Verifies(upstream.Ref) bool                       { return r.verifies }
func (r fixedRoutes) IsThisMachine(context.Context, upstream.Ref) bool { return r.isThisMachine }

func TestTagsStayWithTheirRoutes(t *testing.T) {
	secure, insecure, loopback := fixedRoutes{verifies: true}, fixedRoutes{}, fixedRoutes{isThisMachine: true}
	ref := upstream.Ref{Host: "registry.example", Repo: "org/app", Tag: "1"}
	for _, tt := range []struct {
		holder, asker fixedRoutes
		want          bool
	}{{secure, secure, true}, {secure, insecure, true}, {insecure, insecure, true}, {insecure, secure, false}, {loopback, loopback, false}} {
		nodes := world(t, 2, &registry{means: "one"})
		holder, asker := nodes[0], nodes[1]
		holder.deps.Routes, asker.deps.Routes = tt.holder, tt.asker
		if got := holder.mayTell(asker.net.id, ref, !tt.asker.verifies); got != tt.want {
			t.Errorf("%+v: tells: %v", tt, got)
		}
		if tt.holder == loopback {
			continue // such images get no copies
		}
		root, _ := holder.Document(t.Context(), local, ref)
		holder.AddCopy(ref, Copy{Tag: ref.Tag, Anonymous: true}, root, "another", time.Now())
		copied, _ := holder.Describe(ref, root.Digest)
		asker.AddCopy(ref, copied, root, holder.net.id, time.Now())
		if _, got := asker.Describe(ref, root.Digest); got != tt.want {
			t.Errorf("%+v: copied: %v", tt, got)
		}
	}
}

func TestTagsStayWithTheirAlias(t *testing.T) {
	play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
		plain, aliased := nodes[0], nodes[1]
		aliased.deps.Routes = fixedRoutes{verifies: true, alias: "a"}
		plain.pull(t, app, "one")
		time.Sleep(time.Hour)
		r.set(func(r *registry) { r.means = "two" })
		aliased.pull(t, app, "two")
		r.set(func(r *registry) { r.fails = refuses })
		plain.pull(t, app, "one")
		withoutAlias := &Resolver{memory: aliased.memory}
		if last := withoutAlias.answerFor(app).Image; last != nil {
			t.Errorf("the image of the former alias is still known: %v", last)
		}
	})
}
