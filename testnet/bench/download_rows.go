package main

import "fmt"

const (
	largeLayer = 128 << 20
	smallLayer = 100_000
	// storageRate limits each connection to the registry's storage, and holderRate each holder's uploads, in bytes per
	// second. They are low, so that two cores keep up.
	storageRate = 2 * oneMB
	holderRate  = 5 * oneMB
	coldMembers = 10

	// The memory row compares hugeLayer with a tenth of it, at hugeLayerRate on each connection.
	hugeLayer     = 10_000 * oneMB
	hugeLayerRate = 25 * oneMB

	baseline = "baseline"
)

// downloadRows returns the benchmark rows for large layers that come over several connections or from several holders.
func downloadRows() []plannedRow {
	row := func(name, what, unit, who string, most float64) plannedRow {
		name = "download/" + name
		r := plannedRow{name: name, what: what, unit: unit, ours: name + "/" + ours, digits: 2}
		if who != "" {
			r.who, r.peer = who, name+"/"+baseline
		}
		if most > 0 {
			r.aim = &aim{ratio: who != "", bound: most}
		}
		return r
	}
	const noNode = "without a node"
	layer := fmt.Sprintf("a layer of %d MiB, %d MB/s for each connection", largeLayer>>20, storageRate/oneMB)
	return []plannedRow{
		row("docker", "docker pull of "+layer+": download time", seconds, noNode, 0.25),
		row("docker/unpacked", "the same, until the uncompressed layer is unpacked", seconds, noNode, 0),
		row("containerd", "containerd pulls that layer in eight parallel ranges", seconds, noNode, 1.1),
		row("holders", fmt.Sprintf("four holders upload %d MB/s each", holderRate/oneMB), seconds, "one holder", 0.35),
		row("cold-site", fmt.Sprint(coldMembers, " cold members: until all have it"), seconds, "one direct pull", 0.4),
		row("cold-site/copies", "the same, downloaded from the registry", copiesSent, "", 1.05),
		row("last-megabyte", "the last megabyte of a cold layer", seconds, noNode, 2),
		row("small-image", "an image of 100 kB while six large layers arrive", seconds, alone, 2),
		row("memory", "the node's peak memory for a layer of 10 GB", memory, "1 GB", 1.2),
	}
}
