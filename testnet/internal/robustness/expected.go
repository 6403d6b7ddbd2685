package robustness

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/world"
)

// An expectedFailure is a known fault of the node. Delete its row when you fix it.
type expectedFailure struct {
	name     string
	rules    []rule // none: only a scenario shows it, with [Check] or [IsExpected]
	explains func(v violation) bool
}

func expectedFailures() []expectedFailure {
	return []expectedFailure{
		{name: "pull-misses-late-member"},
		{"paused-member-is-shunned", []rule{outageWorks}, violation.holderHadPaused},
		{"old-error-after-outage", []rule{pullWorks}, violation.followsOutage},
		{"full-node-refuses-pull", []rule{pullWorks, outageWorks, releaseWorks}, violation.blamesQuota},
		{"full-node-serves-old-tag", []rule{currentTag}, violation.lackedSpaceForManifest},
		{"running-pull-is-evicted", []rule{pullWorks, outageWorks}, violation.lostItsManifest},
		{"eviction-forgets-tag", []rule{outageWorks, noRollback}, violation.answerWasEvicted},
		{"restart-forgets-deleted-tag", []rule{noRollback}, violation.restartedAfterDeletion},
	}
}

// IsExpected reports whether name is an expected failure. Use it for a fault that shows only in some runs.
func IsExpected(name string) bool {
	return slices.ContainsFunc(expectedFailures(), func(e expectedFailure) bool { return e.name == name })
}

// Check judges the pull of a scenario that shows a known fault. ok says whether the node did right. It must be false
// while the fault is an expected failure, and true afterwards.
func Check(t testing.TB, name string, p *world.Pull, ok bool) {
	t.Helper()
	switch expected := IsExpected(name); {
	case expected && ok:
		t.Errorf("%s is fixed: delete it from the expected failures", name)
	case expected:
		t.Logf("expected failure %s: %s", name, p.Wait())
	case !ok:
		t.Errorf("%s: %s", name, p.Wait())
	}
}

func (v violation) holderHadPaused() bool {
	return !v.byDigest && v.holder != v.member && (v.Digest != v.image.Root.Digest || v.Err == nil) &&
		!v.connected(v.holder, v.member, v.period().andBefore(skipTime))
}

// After an outage, the node waits only 0.3 s for the registry, and pulls by digest do not ask it at all.
func (v violation) followsOutage() bool {
	return v.Status() == http.StatusBadGateway && (v.byDigest || v.had(nil, delaying, v.period())) &&
		v.had(v.member, outage|frozen, v.period().andBefore(skipTime))
}

func (v violation) blamesQuota() bool { return v.failedWith("quota") }

func (v violation) lackedSpaceForManifest() bool {
	const manifestSize = 1000
	isFull := func(s sample) bool { return s.used[v.member] > quota-manifestSize }
	return v.Warning != "" && slices.ContainsFunc(v.samplesAround(v.period()), isFull)
}

// Only a pull by tag counts as a use, and only for the time of the setting gc_settle.
func (v violation) lostItsManifest() bool {
	return v.failedWith("was not pulled as part of") && (v.byDigest || v.Took > settle)
}

func (v violation) answerWasEvicted() bool {
	answer := v.earlier
	switch {
	case v.rule == outageWorks && !v.byDigest:
		answer = v.newestAnswer(v.holder, v.tag, v.Began)
	case !strings.Contains(v.Warning, "saved by member") || answer == nil:
		return false
	}
	img, stored := v.tag.versions[answer.answer()].image, v.samplesAround(answer.period())
	return img != nil && !v.held(answer.member, img, period{stored[len(stored)-1].at, v.period().to})
}

func (v violation) restartedAfterDeletion() bool {
	return v.earlier.Digest == "" && strings.Contains(v.Warning, "saved by member") &&
		v.had(v.member, down, period{v.earlier.Began, v.Began})
}

func (p *pull) failedWith(text string) bool {
	return p.Err != nil && strings.Contains(p.Err.Error(), text)
}
