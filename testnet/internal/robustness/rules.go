package robustness

import "fmt"

// A rule is a promise of the manual.
type rule string

const (
	rightBytes     rule = "right-bytes"     // no client gets a wrong byte
	privacy        rule = "privacy"         // a client without the login gets no private byte
	pullWorks      rule = "pull-works"      // a pull that would work without the node works
	boundedDelay   rule = "bounded-delay"   // such a pull takes little longer than without the node
	boundedWork    rule = "bounded-work"    // it costs the registry at most twice the work
	layersSplit    rule = "layers-split"    // a large layer comes over several connections if each is limited
	outageWorks    rule = "outage-works"    // a pull that a reachable member can serve works in an outage
	forecastHolds  rule = "forecast-holds"  // all members get an image in an outage if and only if the forecast said so
	currentTag     rule = "current-tag"     // a tag is current while the registry answers
	noRollback     rule = "no-rollback"     // a node never gives an older answer than it gave before
	noHang         rule = "no-hang"         // every pull ends
	oneCopy        rule = "one-copy"        // the registry sends about one copy, and none of what a member has
	quotaHolds     rule = "quota-holds"     // blobs and unfinished downloads fit into the quota
	evictionRuns   rule = "eviction-runs"   // a full cache evicts old images
	keptImagesStay rule = "kept-images"     // pinned and published images stay
	noFreeze       rule = "no-freeze"       // jobs with one keeper never fork their log
	publishWorks   rule = "publish-works"   // a job that has reached its keeper outlasts short faults
	releaseWorks   rule = "release-works"   // a release can be pulled while its author is reachable
	revokedRefused rule = "revoked-refused" // a revoked release is refused
	noLeak         rule = "no-leak"         // goroutines, connections and files return to their base line
)

// A violation is a broken rule.
type violation struct {
	rule rule
	pull *pull // nil for rules about disks and resources
}

// check fails the test with v, unless ok is true.
func (r *run) check(ok bool, v violation, format string, args ...any) {
	if r.judged[v.rule]++; ok {
		return
	}
	text := fmt.Sprintf(format, args...)
	if v.pull != nil {
		text = fmt.Sprintf("at %.3f %s; %s", r.w.Elapsed(v.pull.Began).Seconds(), v.pull, text)
	}
	r.t.Errorf("broken rule %s: %s", v.rule, text)
}
