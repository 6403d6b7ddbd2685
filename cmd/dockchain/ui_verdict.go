package main

import (
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// briefVerdictLines formats a verdict for a terminal: one line, and then the failed checks. An accepted image has its
// caveats instead.
func briefVerdictLines(v api.Verified) []string {
	if v.Verdict.Accepted {
		lines := []string{"accepted  " + acceptedBecause(v)}
		for _, l := range caveatTTYLines(v.Verdict) {
			lines = append(lines, l.first+l.rest)
		}
		return lines
	}
	var failures []string
	for _, r := range v.Verdict.Reasons {
		if !r.OK {
			failures = append(failures, fmt.Sprintf("  FAIL  %-9s  %s", r.Rule, r.Text))
		}
	}
	return append([]string{"refused  " + plural(len(failures), "check") + " failed"}, failures...)
}

// acceptedBecause says who has signed an accepted image, as fetch does.
func acceptedBecause(v api.Verified) string {
	isNamed := v.Author != "" || len(v.SignedBy) > 0
	for _, r := range v.Verdict.Reasons {
		if r.Rule == "trusted" && !isNamed { // the signatures are on another packing of the image, or none is needed
			return r.Text
		}
	}
	return verdictSigners(v.Ref, v.Author, v.ReleasedBy, v.SignedBy)
}

// caveatTTYLines returns a line for each passed check that holds only with a limit.
func caveatTTYLines(v ledger.Verdict) (lines []ttyLine) {
	for _, r := range v.Reasons {
		if r.OK && r.Caveat != "" {
			lines = append(lines, ttyLine{toneWarn, "  note", fmt.Sprintf("  %-9s  %s", r.Rule, r.Caveat)})
		}
	}
	return lines
}
