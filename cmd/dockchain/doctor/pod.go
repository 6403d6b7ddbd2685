package doctor

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/api/podcheck"
)

// podReport returns the sidecar's report, or nil unless the node runs in the chart's pod.
func podReport(ctx context.Context, p *Patient) *podcheck.Report {
	if !p.Running {
		return nil
	}
	s, _ := p.Node.Status(ctx) // checkRegistry reports the error
	return s.Pod
}

// inPod adapts the results of the checks to the chart's pod, and adds those of its sidecar.
func inPod(lines []Line, report podcheck.Report) []Line {
	// Only the cluster's machines connect to the node, and its client is containerd.
	lines = slices.DeleteFunc(lines, func(l Line) bool { return l.Check == "reach" || l.Check == "docker" })
	for i, l := range lines {
		if l.State != OK {
			lines[i].Mend = health.FixInPod(l.Check, l.Mend)
		}
	}
	switch {
	case report.Ready:
		lines = append(lines, ok("containerd", "pulls through the node on "+report.Machine)...)
	case len(report.Problems) == 0:
		lines = append(lines, warn("containerd", "has not pulled through the node yet",
			"the pod has just started", "see kubectl logs -c containerd")...)
	}
	return lines
}
