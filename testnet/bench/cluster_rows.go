package main

import "fmt"

const (
	clusterMachines = 5
	clusterLayers   = 5
	// warmImage is the compressed size of the image that one machine pulls after another.
	warmImage = 300 * oneMB
	// coldImage is the compressed size of the image that all machines pull at once, from a registry that sends
	// coldRate bytes per second.
	coldImage = 60 * oneMB
	coldRate  = 10 * oneMB

	spegel    = "spegel"
	mebibytes = "MiB"
)

// clusterRows returns the benchmark rows for the pod of a Kubernetes cluster.
func clusterRows() []plannedRow {
	row := func(name, what, unit string, digits int, target aim) plannedRow {
		name = "cluster/" + name
		return plannedRow{
			name: name, what: what, unit: unit, digits: digits, aim: &target,
			ours: name + "/" + ours, who: "Spegel", peer: name + "/" + spegel,
		}
	}
	warm := fmt.Sprintf("a second machine pulls %d MB of gzip layers", warmImage/oneMB)
	cold := fmt.Sprintf("%d cold machines pull %d MB, registry of %d MB/s",
		clusterMachines, coldImage/oneMB, coldRate/oneMB)
	return []plannedRow{
		row("warm/time", warm, seconds, 2, aim{ratio: true, bound: 1}),
		row("warm/cpu", "the same, CPU of both daemons", seconds, 2, aim{ratio: true, bound: 1.3}),
		row("disk", "disk for that image", mebibytes, 0, aim{ratio: true, bound: 1.05}),
		row("warm/memory", "the pod's memory after that pull, without file pages", mebibytes, 1, aim{bound: 30}),
		row("cold/time", cold, seconds, 1, aim{ratio: true, bound: 0.3}),
		row("cold/copies", "the same, downloaded from the registry", copiesSent, 2, aim{bound: 1.05}),
		row("private/copies", "the same with a private image", copiesSent, 2, aim{bound: 1.05}),
	}
}
