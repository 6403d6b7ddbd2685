package robustness

import (
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A rule is a promise of the manual.
type rule string

const (
	rightBytes     rule = "right-bytes"     // no client gets a wrong byte
	privacy        rule = "privacy"         // a client without the login gets no private byte
	pullWorks      rule = "pull-works"      // a pull that would work without the node works
	outageWorks    rule = "outage-works"    // a pull that a reachable member can serve works in an outage
	currentTag     rule = "current-tag"     // a tag is current while the registry answers
	noRollback     rule = "no-rollback"     // a node never gives an older answer than it gave before
	noHang         rule = "no-hang"         // every pull ends
	oneCopy        rule = "one-copy"        // the registry sends about one copy, and none of what a member has
	quotaHolds     rule = "quota-holds"     // blobs and unfinished downloads fit into the quota
	evictionRuns   rule = "eviction-runs"   // a full cache evicts old images
	keptImagesStay rule = "kept-images"     // pinned and published images stay
	releaseWorks   rule = "release-works"   // a release can be pulled while its author is reachable
	revokedRefused rule = "revoked-refused" // a revoked release is refused
	noLeak         rule = "no-leak"         // goroutines, connections and files return to their base line
)

// A violation is a broken rule, with the evidence from which an expected failure is recognized.
type violation struct {
	*history
	*pull // nil for rules about disks and resources
	rule  rule

	holders []*world.Member // outageWorks, oneCopy: the members that could have served the pull
	holder  *world.Member   // the one of them that is being explained
	earlier *pull           // noRollback: the pull with the newer answer
}

// check fails the test with v, unless ok is true or v is an expected failure.
func (r *run) check(ok bool, v violation, format string, args ...any) {
	if r.judged[v.rule]++; ok {
		return
	}
	v.history = &r.history
	text := fmt.Sprintf(format, args...)
	if v.pull != nil {
		text = fmt.Sprintf("%s; at %.3f %s", text, r.w.Elapsed(v.Began).Seconds(), v.pull)
	}
	causes := v.knownCauses()
	if causes == nil {
		r.t.Errorf("broken rule %s: %s", v.rule, text)
	}
	for _, name := range causes {
		r.expected[name]++
		r.t.Logf("expected failure %s: %s: %s", name, v.rule, text)
	}
}

// knownCauses returns the expected failures that explain v, or nil. Each holder needs a reason for not helping.
func (v violation) knownCauses() (names []string) {
	known := expectedFailures()
	if len(v.holders) == 0 {
		v.holders = []*world.Member{nil}
	}
	for _, v.holder = range v.holders {
		i := slices.IndexFunc(known, func(e expectedFailure) bool { return slices.Contains(e.rules, v.rule) && e.explains(v) })
		if i < 0 {
			return nil
		}
		if !slices.Contains(names, known[i].name) {
			names = append(names, known[i].name)
		}
	}
	return names
}
