package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// swarmRounds is how many times dockchain runs each swarm scenario. The baselines run once: they are slower, and vary
// by less than their difference from dockchain.
const swarmRounds = 3

// A swarmScenario describes a benchmark in which several nodes, each a separate process, fetch the same image from one
// seeder at once.
type swarmScenario struct {
	name    string
	nodes   int
	size    int64   // size of the image in bytes
	source  int64   // the seeder's upload limit in bytes per second; 0 is unlimited
	uplinks []int64 // the nodes' upload limits in bytes per second, assigned round-robin; empty is unlimited
	// roundTrip is the network round-trip time between any two processes.
	roundTrip time.Duration
	// churn kills and replaces some nodes during the transfer, and suspends one more.
	churn bool
	// liars is the number of extra peers that falsely claim to have the image, and lie is how they respond.
	liars int
	lie   lie
	// plain makes an unmodified anacrolix/torrent client the only seeder for the dockchain nodes.
	plain   bool
	against []string // baselines to compare with
}

const (
	stock   = "anacrolix"
	oneMB   = 1_000_000
	fullMiB = 256 << 20
)

// swarmScenarios returns all swarm benchmarks, smallest first. Those with sixteen nodes or a plain BitTorrent seeder
// use smaller sizes and rates, so that two cores suffice.
func swarmScenarios() []swarmScenario {
	all := []string{stock, aria, debianRegistry}
	even := func(mb int64) []int64 { return []int64{mb * oneMB} }
	mixed := []int64{10 * oneMB, 50 * oneMB, 100 * oneMB}
	return []swarmScenario{
		{name: "herd/4", nodes: 4, size: fullMiB, source: 50 * oneMB, uplinks: even(50), against: all},
		{name: "herd/8", nodes: 8, size: fullMiB, source: 50 * oneMB, uplinks: even(50), against: all},
		{name: "herd/plain-8", nodes: 8, size: fullMiB / 2, source: 12.5 * oneMB, uplinks: []int64{12.5 * oneMB}, plain: true, against: []string{stock}},
		{name: "herd/16", nodes: 16, size: fullMiB / 4, source: 12.5 * oneMB, uplinks: []int64{12.5 * oneMB}, against: all},
		{name: "herd/mixed", nodes: 6, size: fullMiB, source: 50 * oneMB, uplinks: mixed, against: []string{stock, aria}},
		{name: "herd/rtt-20", nodes: 6, size: fullMiB, source: 50 * oneMB, uplinks: mixed, roundTrip: 20 * time.Millisecond, against: []string{stock}},
		{name: "herd/rtt-50", nodes: 6, size: fullMiB, source: 50 * oneMB, uplinks: mixed, roundTrip: 50 * time.Millisecond, against: []string{stock}},
		{name: "herd/churn", nodes: 8, size: fullMiB, source: 50 * oneMB, uplinks: even(50), churn: true, against: []string{stock}},
		{name: "one-to-eight", nodes: 8, size: fullMiB, against: all},
		{name: "hostile/garbage", nodes: 8, size: fullMiB / 2, liars: 8, lie: garbage},
		{name: "hostile/silence", nodes: 8, size: fullMiB / 2, liars: 8, lie: silence},
		{name: "hostile/refusal", nodes: 8, size: fullMiB / 2, liars: 8, lie: refusal},
	}
}

func (h swarmScenario) uplink(node int) int64 {
	if len(h.uplinks) == 0 {
		return 0
	}
	return h.uplinks[node%len(h.uplinks)]
}

// ideal returns the theoretical minimum time, in seconds, for all nodes to get the image. It is bounded by the seeder
// sending one copy and by the total upload capacity. It is 0 without upload limits.
func (h swarmScenario) ideal() float64 {
	if h.source == 0 {
		return 0
	}
	sum := h.source
	for i := range h.nodes {
		sum += h.uplink(i)
	}
	return float64(h.size) / float64(min(h.source, sum/int64(h.nodes)))
}

// killed returns how many nodes a scenario with churn kills: a tenth, but at least one. One further node is suspended.
func (h swarmScenario) killed() int {
	if !h.churn {
		return 0
	}
	return max(1, h.nodes/10)
}

// written returns the total number of bytes that all nodes write to disk.
func (h swarmScenario) written() int64 { return h.size * int64(h.nodes) }

// steady returns the number of nodes that are neither killed nor suspended.
func (h swarmScenario) steady() int {
	if !h.churn {
		return h.nodes
	}
	return h.nodes - h.killed() - 1
}

// A swarmResult holds the measurements of one run of a swarmScenario.
type swarmResult struct {
	seconds   float64 // seconds until the last surviving node finished
	first     float64 // seconds until the first node finished
	sent      int64   // piece bytes sent by the seeder
	wasted    int64   // bytes that all nodes received and discarded
	cpu       float64 // CPU seconds of all processes
	clean     float64 // seconds for the same transfer without lying peers, if measured
	liarBytes int64   // bytes requested from lying peers
}

func (h swarmScenario) record(s series, contender string, p swarmResult) {
	add := func(of string, v float64) { s.add(h.name+"/"+contender+"/"+of, v) }
	add("rate", float64(h.size)*float64(h.nodes)/1e6/p.seconds)
	add("seconds", p.seconds)
	if ideal := h.ideal(); ideal > 0 {
		add("ratio", p.seconds/ideal)
	}
	if p.sent > 0 {
		add("copies", float64(p.sent)/float64(h.size))
	}
	add("waste", 100*float64(p.wasted)/float64(h.size)/float64(h.nodes))
	add("cpu", p.cpu)
	if p.clean > 0 {
		add("clean", p.clean)
	}
}

// swarms runs the swarm scenarios that the planned rows need.
func (r *rig) swarms(ctx context.Context, plan []plannedRow, s series) error {
	for _, h := range swarmScenarios() {
		if !needs(plan, h.name) {
			continue
		}
		if err := r.swarm(ctx, h, plan, s); err != nil {
			return fmt.Errorf("%s: %w", h.name, err)
		}
	}
	return nil
}

func (r *rig) swarm(ctx context.Context, h swarmScenario, plan []plannedRow, s series) error {
	f, err := openTopology(h)
	if err != nil {
		return err
	}
	defer f.close()
	if needs(plan, h.name+"/"+ours) {
		if err := r.ourSwarm(ctx, f, s); err != nil {
			return err
		}
	}
	contenders := []struct {
		name string
		run  func(context.Context, *topology, imageDir) (swarmResult, error)
	}{{stock, r.stockSwarm}, {aria, r.ariaSwarm}, {debianRegistry, r.httpSwarm}}
	for _, c := range contenders {
		if !slices.Contains(h.against, c.name) || !needs(plan, h.name+"/"+c.name) {
			continue
		}
		f := f
		if c.name == debianRegistry && h.source > 0 {
			f = &topology{swarmScenario: h, endpoints: f.endpoints}
			f.size /= registrySizeDivisor
		}
		img, err := makeImage(filepath.Join(r.dir, "herd-"+c.name), oneLayer, f.size)
		if err != nil {
			return err
		}
		p, err := c.run(ctx, f, img)
		if rerr := os.RemoveAll(img.path); err == nil {
			err = rerr
		}
		if err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
		f.record(s, c.name, p)
		r.logSwarm(f.swarmScenario, c.name, p)
	}
	return nil
}

// registrySizeDivisor divides the image size for the registry baseline, which is slow because it sends a full copy to
// each node. Its ratio to the ideal time does not depend on the size.
const registrySizeDivisor = 8

func (r *rig) logSwarm(h swarmScenario, who string, p swarmResult) {
	ratio := ""
	if ideal := h.ideal(); ideal > 0 {
		ratio = fmt.Sprintf(" (%.2f of ideal %.2f s)", p.seconds/ideal, ideal)
	}
	if p.liarBytes > 0 {
		ratio += fmt.Sprintf(" (%.2f s without the liars, who were asked for %.1f MB)", p.clean, float64(p.liarBytes)/1e6)
	}
	r.logf("%s, %s: last %.2f s%s, first %.2f s, source sent %.2f copies, wasted %.3f %%, CPU %.1f s", h.name, who,
		p.seconds, ratio, p.first, float64(p.sent)/float64(h.size), 100*float64(p.wasted)/float64(h.size)/float64(h.nodes), p.cpu)
}

// cpuOf returns the total CPU seconds of the processes in ps that are still running.
func cpuOf(ps []*process) float64 {
	sum := 0.0
	for _, p := range ps {
		if v, err := p.cpu(); err == nil {
			sum += v
		}
	}
	return sum
}
