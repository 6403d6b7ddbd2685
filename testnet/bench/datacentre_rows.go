package main

import "fmt"

// The speeds of a rented machine, in bytes or writes per second.
const (
	slowDiskRate    = 125 * oneMB
	slowDiskWrites  = 3000
	fastLinkRate    = 125 * oneMB
	fastStorageRate = 80 * oneMB // for each connection
)

// idleRelease is the commit whose idle nodes are the baseline.
const idleRelease = "6e7a6d8"

// dataCentreRows returns the benchmark rows for machines with fast links and slow disks.
func dataCentreRows() []plannedRow {
	row := func(name, what, unit, who, peer string, most float64) plannedRow {
		name = "datacentre/" + name
		return plannedRow{
			name: name, what: what, unit: unit, digits: 2, aim: &aim{ratio: true, bound: most},
			ours: name + "/" + ours,
			who:  who, peer: name + "/" + peer,
		}
	}
	aged := func(name, what, unit string, digits int, most float64) plannedRow {
		name = "datacentre/aged/" + name
		return plannedRow{name: name, what: what, unit: unit, digits: digits, aim: &aim{bound: most}, ours: name}
	}
	cold := fmt.Sprintf("a cold download, %d MB/s for each connection", fastStorageRate/oneMB)
	return []plannedRow{
		row("member/time", "containerd pulls an image that another machine has", seconds, "Spegel", spegel, 1.05),
		row("member/written", "the same, written until the pull ends", "MB", "Spegel", spegel, 1.15),
		row("member/synced", "the same, written in all", "MB", "Spegel", spegel, 1.15),
		row("member/cpu", "the same, CPU of both daemons", seconds, "Spegel", spegel, 1.4),
		row("holders", "CPU of all nodes for a pull from three members", "s/GB", "one member", baseline, 1.3),
		row("cold/time", cold, seconds, "without a node", baseline, 1),
		row("cold/cpu", "the same, CPU of the node", "s/GB", "TLS + sha256 + fsync", baseline, 1.4),
		aged("copies", "five machines with 17 % of the disk free, downloaded from the registry", copiesSent, 2, 1.2),
		aged("pressure", "the same, machines on which the kubelet would evict pods", "machines", 0, 1),
		row("idle", "CPU of an idle member", "ms/s", idleRelease, baseline, 0.5),
	}
}
