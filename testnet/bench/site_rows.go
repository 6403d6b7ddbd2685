package main

import "fmt"

const (
	// officeImage is the size of the image that all hosts pull, in officeLayers layers. The registry needs 20 s to
	// serve it once.
	officeImage  = 60 * oneMB
	officeLayers = 3
	// aloneImage is the image size for the baseline in which every host pulls directly. With officeImage that would
	// take too long.
	aloneImage = officeImage / siteHosts
	// loneImage is the size of the image that only a single host pulls.
	loneImage = officeImage / 2
	// keptImage is the size of the image that one node has cached when the registry goes down.
	keptImage = officeImage / 10

	alone = "alone"
)

// siteRows returns the benchmark rows for nodes on one LAN that share their registry downloads.
func siteRows() []plannedRow {
	row := func(name, what, unit, of string, most float64, digits int) plannedRow {
		r := plannedRow{name: "site/" + name, what: what, unit: unit, ours: "site/" + ours + "/" + of, digits: digits}
		if most > 0 {
			r.aim = &aim{bound: most}
		}
		return r
	}
	beside := func(r plannedRow, who, of string) plannedRow {
		r.who, r.peer = who, "site/"+alone+"/"+of
		return r
	}
	words := fmt.Sprintf("%d nodes of one local network pull %d MB at once, registry of %g MB/s", siteHosts, officeImage/oneMB, officeRate/1e6)
	const without = "each asks the registry"
	one := beside(row("one", fmt.Sprintf("one pull of %d MB that no neighbour has", loneImage/oneMB), seconds, "one", 0, 2), oras+" without a node", "one")
	one.aim = &aim{ratio: true, bound: 1.05}
	return []plannedRow{
		beside(row("copies", words+": downloaded from the registry", copiesSent, "cold/copies", 1.1, 2), without, "copies"),
		beside(row("manifests", "the same, GETs of the manifest", "requests", "cold/manifests", 2, 0), without, "manifests"),
		beside(row("time", "the same, until all have it", "× one copy", "cold/ratio", 1.3, 2), without, "ratio"),
		row("cpu", "the same, CPU of all nodes", seconds, "cold/cpu", 0, 1),
		row("rss", "the same, peak memory of the largest node", memory, "cold/peak", 0, 0),
		row("killed/copies", "the same, the main downloader is killed", copiesSent, "killed/copies", 1.1, 2),
		row("killed/failed", "the same, failed pulls on other nodes", "pulls", "killed/failed", 1, 0),
		row("stopped/copies", "the same, the main downloader freezes", copiesSent, "stopped/copies", 1.5, 2),
		row("stopped/failed", "the same, failed pulls on other nodes", "pulls", "stopped/failed", 1, 0),
		one,
		row("away/failed", "the registry is down: failed pulls of images that a member has", "pulls", "away/failed", 1, 0),
		row("away/refusing", "the registry answers 503: time to get the manifest", elapsed, "away/refusing", 500, 0),
		row("away/silent", "the registry is silent: time to get the manifest", elapsed, "away/silent", 1500, 0),
	}
}
