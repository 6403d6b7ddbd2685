package notices

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
)

// copyTo offers l the first size entries of h.
func (h *history) copyTo(l *ledger.Ledger, size int) error {
	leaves, err := h.ledger.Leaves(h.author, 0, uint64(size))
	if err == nil {
		_, err = l.Extend(h.t.Context(), h.author, 0, leaves, h.proofs[size-2].Checkpoint)
	}
	return err
}

// showTo gives n all of h, as a comparison of logs does.
func (h *history) showTo(n *fakeNode) {
	leaves, err := h.ledger.Leaves(h.author, 0, uint64(len(h.proofs)+1))
	if err != nil {
		h.t.Fatal(err)
	}
	n.AddHistory(h.t.Context(), h.author, leaves, h.proofs[len(h.proofs)-1].Checkpoint)
}

func (h *history) freeze(kind string, common int) {
	if _, err := h.ledger.Freeze(h.t.Context(), h.author, ledger.Fault{Kind: kind, Common: uint64(common)}); err != nil {
		h.t.Fatal(err)
	}
}

// refusals returns what h refuses of the given entries: "3" for entry 3, and "tag 3" if the tag does not name its image.
func (h *history) refusals(proofs []*ledger.Proved) map[string]bool {
	all := map[string]bool{}
	for _, p := range proofs {
		e, err := ledger.DecodeEntry(h.author, p.Index, p.Entry)
		if err != nil {
			h.t.Fatal(err)
		}
		if why, _ := h.ledger.Stands(e); why != "" {
			all[fmt.Sprint(p.Index)] = true
		}
		if e.Release != nil && !h.ledger.Verdict(h.t.Context(), ledger.Claim{Proved: p, Tagged: true}).Accepted {
			all[fmt.Sprint("tag ", p.Index)] = true
		}
	}
	return all
}

// randomSteps adds n steps. Each release has an image of its own, numbered from first on.
func randomSteps(r *rand.Rand, steps []string, first, n int) []string {
	steps = slices.Clone(steps)
	for range n {
		verb, number := []string{"release", "release", "endorse", "revoke", "untag", "unkey"}[r.IntN(6)], r.IntN(len(steps))
		if verb == "release" {
			number = first + len(steps)
		}
		steps = append(steps, fmt.Sprint(verb, ":", number))
	}
	return steps
}

// For random logs, forks and orders of arrival, no refusal ends. In the end the node refuses what either history
// refuses, and so does a newcomer with the other history.
func TestFreezeOnlyTakesAway(t *testing.T) {
	t.Parallel()
	for seed := range uint64(150) {
		r := rand.New(rand.NewPCG(seed, 0))
		common := randomSteps(r, []string{"release:0", "endorse:0", "rotate"}[:2+r.IntN(2)], 0, r.IntN(4))
		ours := randomSteps(r, append(slices.Clone(common), "endorse:98"), 100, r.IntN(5))
		theirs := randomSteps(r, append(slices.Clone(common), "endorse:99"), 200, r.IntN(5))
		a, b := write(t, 1, strings.Join(ours, " ")), write(t, 1, strings.Join(theirs, " "))
		shared, size := a.proofs[:len(common)], len(common)+1

		logs, records := ledger.NewMem(), &kv.Mem{}
		local, node := &history{t: t, author: a.author}, new(fakeNode)
		restart := func() {
			local.ledger = ledger.New(logs, "test")
			node.start(local.open(records), "")
		}
		grow := func(size int) {
			err := a.copyTo(local.ledger, size)
			if err != nil && !errors.Is(err, ledger.ErrShrunk) && !errors.Is(err, ledger.ErrFrozen) {
				t.Fatal(err)
			}
		}
		restart()
		grow(size)
		events := []func(){
			restart,
			func() { grow(size + r.IntN(len(ours)-len(common)+1)) },
			func() { grow(len(ours) + 1) },
			func() { local.freeze(ledger.FaultFork, size+r.IntN(3)) }, // evidence that does not show where they part
			func() { local.freeze([]string{ledger.FaultFork, ledger.FaultKeys, ledger.FaultState}[r.IntN(3)], size) },
		}
		for _, p := range slices.Concat(a.proofs[len(common):], b.proofs[len(common):]) {
			events = append(events, func() {
				all, _ := decode(p.Encode())
				node.add(a.author, all)
			})
		}
		r.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		events = append(events, func() { a.showTo(node) }, func() { b.showTo(node) }, restart)

		refused := map[string]bool{}
		check := func(h *history, when string) {
			now := h.refusals(shared)
			for what := range refused {
				if !now[what] {
					t.Fatalf("seed %d, %s: %s is accepted\nours:   %s\ntheirs: %s", seed, when, what, ours, theirs)
				}
			}
			refused = now
		}
		for i, event := range events {
			event()
			check(local, fmt.Sprint("after event ", i))
		}
		either := a.refusals(shared)
		maps.Copy(either, b.refusals(shared))
		if !maps.Equal(refused, either) {
			t.Fatalf("seed %d: it refuses %v, want %v\nours:   %s\ntheirs: %s", seed, refused, either, ours, theirs)
		}

		b.freeze(ledger.FaultFork, size)
		(&fakeNode{route: []*fakeNode{node}}).start(b.open(&kv.Mem{}), "").AddFromPeer(t.Context(), a.author, "0")
		check(b, "at a newcomer")
	}
}

// What a change of keys has superseded takes nothing away. All logs begin with a release, which is judged.
func TestFreezeAndKeyChanges(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, local, other, kind string
		common                   int
		isRefused                bool
	}{
		{"current keys", "rotate endorse:7", "rotate revoke:1", ledger.FaultFork, 3, true},
		{"a retired key", "rotate endorse:7", "revoke:1", ledger.FaultFork, 3, false},
		{"a retired key, far on", "rotate endorse:7", "endorse:1 endorse:2 release:2 revoke:1", ledger.FaultFork, 3, false},
		{"a key retired after a final fork", "endorse:7 rotate", "revoke:1", ledger.FaultKeys, 2, false},
		{"the other succession", "endorse:7 rotate", "rotate revoke:1", ledger.FaultKeys, 2, true},
		{"a recovery here", "recover:1", "rotate", ledger.FaultKeys, 2, true},
		{"a recovery there", "rotate", "recover:1", ledger.FaultKeys, 2, true},
		{"a void revocation here", "revoke:1 recover:2", "rotate", ledger.FaultKeys, 2, false},
		{"a void revocation there", "rotate", "revoke:1 recover:2", ledger.FaultKeys, 2, false},
		{"the same image again", "release:1", "endorse:7", ledger.FaultFork, 2, false},
	} {
		local, other := write(t, 1, "release:1 "+c.local), write(t, 1, "release:1 "+c.other)
		node := new(fakeNode).start(local.open(&kv.Mem{}), "")
		local.freeze(c.kind, c.common)
		other.showTo(node)
		other.sendTo(node.deps.Store)
		if got := local.refusals(local.proofs[:1]); got["tag 1"] != c.isRefused {
			t.Errorf("%s: it refuses %v", c.name, got)
		}
	}
}

// A thief cannot push a revocation out with a history that is full of earlier ones.
func TestFloodInAnotherHistory(t *testing.T) {
	t.Parallel()
	const common = "release:1 release:2"
	local := write(t, 1, common)
	node := new(fakeNode).start(local.open(&kv.Mem{}), "")
	local.freeze(ledger.FaultFork, 3)
	write(t, 1, common+strings.Repeat(" endorse:7", 1100)+" revoke:1").showTo(node)
	write(t, 1, common+strings.Repeat(" revoke:2", 1100)).showTo(node)
	if n := len(node.deps.Store.get(local.author).list()); n > maxSlots || local.judge(local.proofs[0]) == "" {
		t.Errorf("%d slots; the revoked image: %q", n, local.judge(local.proofs[0]))
	}
}
