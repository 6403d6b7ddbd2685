package main

import (
	"fmt"

	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	// plain names the baseline build of dockchain, without wire compression and delta transfers.
	plain = "plain"
	// skopeo names the baseline that downloads whole gzip layers from docker-registry, as docker pull does.
	skopeo = "skopeo"
	// updating is how many nodes fetch a new version of an image at once in the update benchmark.
	updating = 6
)

// updatesLink is the 100 Mbit/s link of every host in the update benchmarks. The large MTU keeps the header overhead
// small.
var updatesLink = netns.Link{Delay: farLink.Delay / 5, Rate: farLink.Rate, MTU: 9000}

// updatesRows returns the benchmark rows for downloading a Debian image with nginx and Python, and updates to it. They
// need root.
func updatesRows() []plannedRow {
	bytes := func(name, what string, most float64) plannedRow {
		return plannedRow{
			name: "updates/bytes/" + name, what: what + ": downloaded", unit: "× its size on disk", digits: 4,
			ours: "updates/" + ours + "/" + name + "/bytes", who: skopeo + " from docker-registry", peer: "updates/" + skopeo + "/bytes",
			aim: &aim{bound: most},
		}
	}
	time := func(name, what, beside string, most float64) plannedRow {
		r := plannedRow{
			name: "updates/time/" + name, what: what + " at 100 Mbit/s", unit: seconds, digits: 2,
			ours: "updates/" + ours + "/" + name + "/seconds", who: skopeo + " from docker-registry", peer: "updates/" + skopeo + "/seconds",
		}
		if beside == plain {
			r.name += "/" + plain
			r.who, r.peer, r.aim = "uncompressed", "updates/"+plain+"/seconds", &aim{ratio: true, bound: most}
		}
		return r
	}
	const whole, one, forty, times = "first fetch of a Debian", "one package changed", "forty packages changed", "the times of all files changed"
	return []plannedRow{
		bytes("whole", whole, 0.4),
		bytes("one", one, 0.015),
		bytes("forty", forty, 0.12),
		bytes("times", times, 0.03),
		{
			name: "updates/bytes/herd",
			what: fmt.Sprintf("%d nodes get it at once from one: uploaded by the source", updating),
			unit: "× what one node gets", digits: 2,
			ours: "updates/" + ours + "/herd", aim: &aim{bound: 1.2},
		},
		time("whole", whole, plain, 0.45),
		time("forty", forty, plain, 0.2),
		time("whole", whole, skopeo, 0),
		time("one", one, skopeo, 0),
		time("forty", forty, skopeo, 0),
		time("times", times, skopeo, 0),
		{
			name: "updates/time/loopback", what: whole + ", on loopback", unit: seconds, digits: 2,
			ours: "updates/near/" + ours, who: "without reuse and compression", peer: "updates/near/" + plain, aim: &aim{ratio: true, bound: 1.03},
		},
	}
}
