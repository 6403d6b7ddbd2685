package overview

import (
	"cmp"
	"strings"

	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// minFailedPulls is how many failed pulls turn a warning into a failure.
const minFailedPulls = 3

const networkFix = "check the registry's status page, and the machine's network and proxy; dockchain pulls has the error"

// faults describes the kinds of api.PullCause that need attention. HOST stands for the server that failed.
var faults = map[string]struct{ cause, fix string }{
	transfers.CauseBlocked: {"HOST is blocked",
		"allow HOST in the proxy or firewall; dockchain pulls has the error"},
	transfers.CauseCertificate: {"HOST has no certificate that the node trusts",
		"repeat dockchain setup if your clients accept it; otherwise add its authority to the machine's CAs, " +
			"check the clock, and restart the node"},
	transfers.CauseHelper: {"the credential helper for HOST fails",
		"run the helper as the node's user, and log in again; dockchain pulls has the error"},
	transfers.CauseDamaged:     {"files on the disk were damaged", "pull again, and check the disk"},
	transfers.CauseDisk:        {"the disk or the storage quota is full", health.FreeSpaceFix},
	transfers.CauseErrors:      {"requests to HOST fail", networkFix},
	transfers.CauseLimited:     {"HOST answers 429 Too Many Requests", "wait, or log in, which usually allows more"},
	transfers.CauseUnknownHost: {"the name servers do not know HOST", "check the machine's name servers and proxy"},
	transfers.CauseUnreachable: {"HOST does not answer", networkFix},
}

func describeFault(kind, host string) (cause, fix string) {
	return strings.ReplaceAll(faults[kind].cause, "HOST", host), strings.ReplaceAll(faults[kind].fix, "HOST", host)
}

// registryProblems returns the problems that requests to registries have shown.
func (n nodeState) registryProblems() (all problemList) {
	isLimited, isFailing := map[string]bool{}, map[string]bool{}
	for _, l := range n.status.RateLimits {
		p := rateLimitProblem(l)
		all.add("rate limit", p)
		isLimited[l.Registry] = p != nil
	}
	for _, c := range n.registries {
		switch state := stateOf(c); {
		case state == registryFailing:
			isFailing[c.Host] = true
			all.add("upstream", outageProblem(c))
		case c.RejectsLogin:
			all.add("pulls", &health.Problem{
				Text:  c.Host + " no longer accepts the node's login, so pulls of private images fail",
				Cause: "the password or token has expired, or has lost a permission",
				Fix:   "run docker login " + c.Host + " as the node's user, and pull again",
			})
		case state == registryLimited && !isLimited[c.Host]:
			isLimited[c.Host] = true
			all.add("rate limit", &health.Problem{
				Text:  c.Host + " limits pulls, so new images may have to wait",
				Cause: "it answers 429 Too Many Requests",
				Fix:   "wait, or log in, which usually allows more: docker login " + c.Host,
			})
		}
	}
	for _, f := range n.failures {
		if isListed := isFailing[f.Registry] || (isLimited[f.Registry] && f.Kind == transfers.CauseLimited); !isListed {
			all.add("pulls", failureProblem(f))
		}
	}
	for _, host := range n.unchecked {
		all.add("unchecked", &health.Problem{
			Text:  "cached images of " + host + " wait for a check, so other machines may not get them",
			Cause: "they came from an earlier version or a neighbour, and the registry has not confirmed that they are public",
			Fix: "let the node reach " + host + " once; it tries every minute. In an air gap, open them to the site: " +
				"dockchain config set open_in_outage '" + host + "/*'",
		})
	}
	return all
}

func outageProblem(c tags.RegistryContact) *health.Problem {
	p := &health.Problem{Text: c.Host + " is failing, so only its cached images can be pulled", Failed: true}
	if c.Cause.Kind != transfers.CauseErrors { // the symptom says more
		p.Cause, p.Fix = describeFault(c.Cause.Kind, c.Cause.Host)
	}
	p.Cause, p.Fix = cmp.Or(p.Cause, c.Symptom), cmp.Or(p.Fix, networkFix)
	return p
}

func failureProblem(f transfers.Failure) *health.Problem {
	p := &health.Problem{Text: "pulls from " + f.Registry + " have failed", Failed: f.Pulls >= minFailedPulls}
	if f.Registry == transfers.ReleasedLabel {
		p.Text = "pulls of published images have failed"
	}
	if f.Kind == transfers.CauseCertificate { // the clients may well accept it
		p.Text, p.Failed = "pulls from "+f.Registry+" cannot use the node", false
	}
	p.Cause, p.Fix = describeFault(f.Kind, f.Host)
	return p
}

// mayBeMistyped reports whether c's registry has no address, and has never been of use. If it was, failures show that.
func mayBeMistyped(c tags.RegistryContact) bool {
	return c.Cause.Kind == transfers.CauseUnknownHost && c.Cause.Host == c.Host && c.LastAnswer.IsZero() && c.OldAnswers == 0
}
