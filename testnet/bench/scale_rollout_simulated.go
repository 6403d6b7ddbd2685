package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"regexp"
)

const largeSite = 1000

func simulatedRolloutRows() []plannedRow {
	row := func(name, what, unit, of string, a *aim) plannedRow {
		return plannedRow{
			name: "scale/rollout-1000" + name, what: what, unit: unit, aim: a, digits: 2,
			ours: simulatedSeries(largeSite, of),
		}
	}
	requests := row("", fmt.Sprintf("%d simulated members: requests for each member", largeSite), "requests",
		"healthy/requests", &aim{ratio: true, bound: 2})
	requests.who, requests.peer = fmt.Sprint(smallSite, " members"), simulatedSeries(smallSite, "healthy/requests")
	oneCopy := &aim{bound: 1.1}
	return []plannedRow{
		requests,
		row("/busiest", "the same, received by the busiest member", "requests", "healthy/busiest", nil),
		row("/dials", "the same, new connections for each member", "connections", "healthy/dials", nil),
		row("/copies", "the same, downloaded from the registry", copiesSent, "healthy/copies", oneCopy),
		row("/zones/copies", "the same, in three zones", copiesSent, "zones/copies", oneCopy),
		row("/crash/copies", "the same, the trackers of every blob crash", copiesSent, "crash/copies", oneCopy),
		row("/hang/copies", "the same, they hang", copiesSent, "hang/copies", oneCopy),
	}
}

func simulatedSeries(members int, of string) string {
	return fmt.Sprintf("scale/simulated/%d/%s", members, of)
}

// simulatedRollouts runs the site's code over an in-memory network. The simulation is a Go test, because only tests
// can have a fake clock; with the real one, a thousand members on one machine would miss their timeouts.
func (r *rig) simulatedRollouts(ctx context.Context, s series) error {
	attribute := regexp.MustCompile(`=== ATTR +TestSimulatedRollout/(\w+) figures (.*)`)
	for _, members := range []int{smallSite, largeSite} {
		out, err := exec.CommandContext(ctx, "go", "test", "github.com/dockchains/dockchain/node/cache/site",
			"-v", "-timeout=0", "-run=^TestSimulatedRollout$", fmt.Sprint("-count=", r.rounds),
			fmt.Sprint("-members=", members)).CombinedOutput()
		if err != nil {
			return fmt.Errorf("simulating %d members: %w\n%s", members, err, out)
		}
		results := attribute.FindAllSubmatch(out, -1)
		if len(results) == 0 {
			return fmt.Errorf("simulating %d members: no figures in\n%s", members, out)
		}
		for _, result := range results {
			var figures map[string]float64
			if err := json.Unmarshal(result[2], &figures); err != nil {
				return err
			}
			r.logf("%d simulated members, %s: %s", members, result[1], result[2])
			for name, v := range figures {
				s.add(simulatedSeries(members, string(result[1])+"/"+name), v)
			}
		}
	}
	return nil
}
