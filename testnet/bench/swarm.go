package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// swarmRounds are ours in each herd; the others, who are slower and vary less
// than the distance to ours, have one.
const swarmRounds = 3

// A swarmScenario is a number of nodes that want the same image at the same moment from
// one source, each in a process of its own.
type swarmScenario struct {
	name    string
	nodes   int
	size    int64   // bytes
	source  int64   // bytes a second that the source may send; 0 is no limit
	uplinks []int64 // the same of the nodes, by turns; none is no limit
	// roundTrip is of the packets of any two processes.
	roundTrip time.Duration
	// churn has some of the nodes killed and replaced, and one more stopped.
	churn bool
	// liars is how many peers more there are that claim to have it, lie what they answer.
	liars int
	lie   lie
	// plain has a client of anacrolix's library as it comes be the only source of ours.
	plain   bool
	against []string // contenders besides ours
}

const (
	stock   = "anacrolix"
	oneMB   = 1_000_000
	fullMiB = 256 << 20
)

// swarmScenarios are all of them, the smallest first. Those of sixteen, and behind
// an ordinary client, have less of size and rate, because two cores must carry them.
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

// ideal is the least time in seconds in which all could have all of it: the
// source sends everything once, and every byte that arrives was sent by somebody.
// Without limits there is none, and it is 0.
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

// killed are the nodes that a herd with churn loses: a tenth of them, and at
// least one. The one after them is stopped.
func (h swarmScenario) killed() int {
	if !h.churn {
		return 0
	}
	return max(1, h.nodes/10)
}

// written is how many bytes all of them write.
func (h swarmScenario) written() int64 { return h.size * int64(h.nodes) }

// steady is how many nodes are there from beginning to end.
func (h swarmScenario) steady() int {
	if !h.churn {
		return h.nodes
	}
	return h.nodes - h.killed() - 1
}

// A swarmResult is how a herd fared once.
type swarmResult struct {
	seconds   float64 // until the last of those who stayed had all of it
	first     float64 // until the first had
	sent      int64   // bytes of pieces by the source
	wasted    int64   // bytes received and thrown away, by all
	cpu       float64 // seconds of all processes
	clean     float64 // seconds of the same without liars, where that was measured
	liarBytes int64   // bytes that liars were asked for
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

// swarms measures what the planned rows need of all of them.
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
			f = &topology{swarmScenario: h, spots: f.spots}
			f.size /= lonePart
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

// lonePart is the part of the image that a source alone, which sends a copy for
// each node, is measured with: its ratio to the ideal is the same.
const lonePart = 8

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

// cpuOf is the CPU time of running processes so far, of those that are left.
func cpuOf(ps []*process) float64 {
	sum := 0.0
	for _, p := range ps {
		if v, err := p.cpu(); err == nil {
			sum += v
		}
	}
	return sum
}
