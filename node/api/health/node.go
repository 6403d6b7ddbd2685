package health

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api/podcheck"
)

// discoveryGrace is how long the members of a site get to find each other.
const discoveryGrace = 2 * time.Minute

// Site checks that a node has found other members after searching for the given time. differ lists the peers that
// have the site's name but another secret.
func Site(name string, members int, differ []string, searched time.Duration) *Problem {
	const same = "use the same --site-secret file on all of them, and restart them"
	switch {
	case len(differ) > 0:
		return &Problem{
			Text:  "other nodes name the site " + name + ", but have another secret",
			Cause: strings.Join(differ, ", "),
			Fix:   same,
		}
	case members == 0 && searched > discoveryGrace:
		return &Problem{
			Text:  "no other node has the secret of " + name,
			Cause: "no other member was found, or its secret differs",
			Fix: same + "; if they do not find each other, use " +
				"dockchain config set bootstrap HOST:PORT && dockchain restart",
		}
	}
	return nil
}

// ContentStore checks containerd's content store, given why it cannot be read and how many files are damaged.
func ContentStore(fault string, damaged int) *Problem {
	if fault != "" {
		return &Problem{
			Text:  "cannot read containerd's layers, so the node keeps its own copies",
			Cause: fault,
			Fix:   "set containerd_content to a readable mount of containerd's folder io.containerd.content.v1.content",
		}
	}
	if damaged == 0 {
		return nil
	}
	text := "a file of containerd is damaged"
	if damaged > 1 {
		text = fmt.Sprintf("%d files of containerd are damaged", damaged)
	}
	return &Problem{
		Text:  text,
		Cause: "the node ignores such files, and logs their digests",
		Fix:   "remove the images with crictl rmi, and pull them again",
	}
}

// Loss reports what a node has recently lost to damage. unclaimed is the path of the list of files that it keeps since.
// incompleteLogs has the authors whose logs still lack something.
func Loss(lost, unclaimed string, incompleteLogs ...string) *Problem {
	switch {
	case len(incompleteLogs) > 0:
		return &Problem{
			Text:  "the node refuses releases whose revocations it may have lost",
			Cause: fmt.Sprintf("damage has left logs incomplete: %d, such as that of %s", len(incompleteLogs), incompleteLogs[0]),
			Fix: "connect a node that has them, or stop this one and run dockchain restore FILE; " +
				"dockchain restore --nobody-else gives the lost entries up",
		}
	case unclaimed != "":
		return &Problem{
			Text:  "the node keeps files whose records it has lost",
			Cause: cmp.Or(lost, "the database was missing"),
			Fix:   "push, publish or pin the images that you need again, then delete " + unclaimed + " to free the space",
		}
	case lost != "":
		return &Problem{
			Text:  "the node has continued after damage to its data",
			Cause: lost,
			Fix:   "check the disk; this warning ends after a week",
		}
	}
	return nil
}

// RevokedRunning describes a revoked image that containers run. command finds a replacement.
func RevokedRunning(ref, reason string, containers []string, command string) *Problem {
	return &Problem{
		Text:   ref + " was revoked by its author, and runs here as " + strings.Join(containers, ", "),
		Cause:  reason,
		Fix:    "stop these containers, and start them with another image: " + command,
		Failed: true,
	}
}

// Guests checks the listener for guests. fault is why they cannot pull. until is when its certificate expires, or zero
// behind a proxy.
func Guests(name, fault string, until, now time.Time) *Problem {
	switch {
	case fault != "":
		return &Problem{
			Text:   "guests cannot pull from " + name,
			Cause:  fault,
			Fix:    "docs/guests.md describes ports, certificates and proxies",
			Failed: true,
		}
	case !until.IsZero() && until.Sub(now) < RenewBefore:
		return &Problem{
			Text:  "the certificate expires on " + until.Format(time.DateOnly),
			Cause: "it has not been renewed",
			Fix:   "renew the file of --guests-cert, or open port 443 to the internet",
		}
	}
	return nil
}

// Pod returns the reasons why containerd may bypass the node in the chart's pod.
func Pod(report podcheck.Report) (all []*Problem) {
	for _, p := range report.Problems {
		all = append(all, &Problem{
			Text:   "pulls on " + report.Machine + " may not use the node",
			Cause:  p.Text,
			Fix:    p.Fix,
			Failed: p.Kind == podcheck.Ignored,
		})
	}
	return all
}

// FixInPod returns the fix for a check in the chart's pod, given the fix on a machine.
func FixInPod(check, fix string) string { return cmp.Or(podFixes[check], fix) }

// podFixes replaces, by check, the fixes that name flags or commands of a machine.
var podFixes = map[string]string{
	"config":   "correct the chart's value settings, and run helm upgrade",
	"disk":     "free space on the machine, or change the chart's value quota or settings.storage.keep_free",
	"content":  "check the chart's values distribution and paths.content; remove damaged images with crictl rmi",
	"proxy":    "check the chart's value proxy.url",
	"registry": "see kubectl logs, and delete the pod to restart it",
	"peers":    "open ports.peers (4747, TCP and UDP) between the machines",
	"site": "open ports.peers (4747, TCP and UDP) between the machines; " +
		"after a change of the secret, run kubectl rollout restart ds/dockchain",
}
