package tags

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/machine"
	"github.com/dockchains/dockchain/node/upstream/machine/machinetest"
)

// While a registry is unreachable, a member's tag record is used if it is the only one or the newest.
func TestMembersAnswer(t *testing.T) {
	play(t, 3, func(t *testing.T, r *registry, nodes []*node) {
		a, b, c := nodes[0], nodes[1], nodes[2]
		b.pull(t, app, "one")
		time.Sleep(time.Hour)
		r.set(func(r *registry) { r.means = "two" })
		a.pull(t, app, "two")
		asked := time.Now()
		time.Sleep(time.Hour)
		r.set(func(r *registry) { r.fails = hangs })
		for _, x := range []*node{b, c} {
			got, took := x.pull(t, app, "two")
			if got.Whose == "" || got.Stale.Sub(asked).Abs() > time.Second || took > 6*time.Second {
				t.Errorf("%v after %v", got, took)
			}
		}
		// It serves too when that member is gone.
		a.hangs = true
		if got, took := c.pull(t, app, "two"); got.Stale.IsZero() || took > RecoveryTimeout+memberShortTimeout {
			t.Errorf("%v after %v", got, took)
		}
		if _, took := c.pull(t, app, "two"); took > RecoveryTimeout {
			t.Errorf("who says nothing held up the next pull for %v", took)
		}
	})
}

// A machine whose mirror renames a repository takes no answer about the original.
func TestMembersWithRewrite(t *testing.T) {
	dir := machinetest.Write(t, t.TempDir(), map[string]string{"certs.d/_default/hosts.toml": "rewrite.'^' = 'ours/'"})
	play(t, 3, func(t *testing.T, r *registry, nodes []*node) {
		nodes[0].Resolver.deps.Machine, nodes[1].Resolver.deps.Machine = machine.Dir(dir), machine.Dir(dir)
		nodes[0].pull(t, app, "one")
		time.Sleep(time.Hour)
		r.set(func(r *registry) { r.means = "two" })
		nodes[2].pull(t, app, "two")
		r.set(func(r *registry) { r.fails = refuses })
		nodes[1].pull(t, app, "one")
	})
}

// Members treat different spellings of a name as the same tag.
func TestMembersNames(t *testing.T) {
	play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
		nodes[0].pull(t, upstream.Ref{Host: "docker.io", Repo: "debian", Tag: "12"}, "one")
		r.set(func(r *registry) { r.fails = refuses })
		nodes[1].pull(t, upstream.Ref{Host: "docker.io", Repo: "library/debian", Tag: "12"}, "one")
	})
}

// Tags are not exchanged with neighbours that are not members. Tags that need a login are revealed to no one.
func TestOnlyMembers(t *testing.T) {
	play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
		a, b := nodes[0], nodes[1]
		a.pull(t, app, "one")
		r.set(func(r *registry) { r.fails = refuses })
		question := peers.Encode(answerRequest{Ref: canonicalTag(app)})
		told := func() bool {
			response, err := a.HandleAnswer(t.Context(), b.net.id, question)
			if err != nil && !errors.Is(err, api.ErrNotFound) {
				t.Error(err)
			}
			answer, _ := peers.DecodeMessage[answerResponse](response) // empty after an error
			return answer.isKnown()
		}
		a.strange = true
		if b.fails(t, app, api.ErrUpstream); told() {
			t.Error("a stranger is told of a tag")
		}
		a.strange, r.closed = false, true
		if b.fails(t, app, api.ErrUpstream); told() {
			t.Error("a member is told of a tag that is not for anybody")
		}
		if r.closed = false; !told() {
			t.Error("a member is told nothing")
		}
	})
}

// Apart from pulls, only one member keeps probing an unreachable registry.
func TestOnlyLeaderProbes(t *testing.T) {
	play(t, 8, func(t *testing.T, r *registry, nodes []*node) {
		for _, x := range nodes {
			x.pull(t, app, "one")
		}
		time.Sleep(time.Minute)
		r.set(func(r *registry) { r.fails = refuses })
		for _, x := range nodes {
			x.pull(t, app, "one")
		}
		synctest.Wait()
		r.questions()
		time.Sleep(5 * time.Minute)
		// With pauses that grow to 30 seconds, one asks 14 times, and each of the others 3 times, for
		// the way of that one could be broken.
		if n := r.questions(); n > 14+7*3 {
			t.Errorf("it was asked %d times", n)
		}
		r.set(func(r *registry) { r.means, r.fails = "two", nil })
		for _, x := range nodes {
			if got, _ := x.pull(t, app, "two"); !got.Stale.IsZero() {
				t.Errorf("it is back, and its answer is marked as old: %v", got)
			}
		}
	})
}

// A member that cannot reach the registry gets tags from a member that can.
func TestMemberWithoutRegistryAccess(t *testing.T) {
	play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
		first := nodes[0].rankedMembers("quay.io")[0]
		able, cut := nodes[0], nodes[1]
		if able.net.id != first {
			able, cut = cut, able
		}
		able.pull(t, app, "one")
		cut.registry = &registry{fails: hangs, means: "nothing"}
		cut.pull(t, app, "one")
		time.Sleep(time.Minute)
		r.set(func(r *registry) { r.means = "two" })
		if got, took := cut.pull(t, app, "two"); took > 500*time.Millisecond || got.Whose != able.net.id.String() {
			t.Errorf("%v after %v", got, took)
		}
	})
}
