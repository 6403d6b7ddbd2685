package main

import (
	"cmp"
	"fmt"
)

const ledgerReplay = "replay"

// yearsSizes are the numbers of releases in the histories.
var yearsSizes = []int{1000, 10_000, 100_000}

// yearsFigures are measured for dockchain and for the registry. Their targets apply to the largest history; 0 is none.
var yearsFigures = []struct {
	name, what, unit string
	growth           float64 // the target for the ratio to the smallest history
	limit            float64
}{
	{"job-bytes", "traffic of a job's publish", "kB", 1.5, 0},
	{"job-cpu", "CPU of that job", elapsed, 1.5, 0},
	{"job-memory", "peak memory of that job", memory, 1.5, 0},
	{"keeper-cpu", "keeper's CPU for a publish", elapsed, 3, 0},
	{"keeper-cpu-until-exit", "the same, until the job exits", elapsed, 3, 0},
	{"search-cpu", "keeper's CPU for a search", elapsed, 3, 0},
	{"keeper-memory", "keeper's peak memory", memory, 0, 0},
	{"fetch-bytes", "traffic of a stranger's first fetch", "kB", 0, 0},
	{"fetch-cpu", "CPU of that stranger", elapsed, 0, 0},
	{"fetch-memory", "peak memory of that stranger", memory, 0, 0},
}

// yearsNodeFigures have no counterpart in a registry. Their targets apply to the largest history; 0 is none.
var yearsNodeFigures = []struct {
	name, what, unit string
	before           float64 // the target for the ratio to release 4ea78d7
	growth           float64
	limit            float64
}{
	{"start-cpu", "keeper's CPU for its start", elapsed, 0.7, 0, 0},
	{"first-keeper-cpu", "keeper's CPU for the first publish after its start", elapsed, 0, 3, 0},
	{"status-cpu", "keeper's CPU for status after a publish", elapsed, 0, 3, 0},
	{"revoke-cpu", "keeper's CPU for the revocation of a digest", elapsed, 0.2, 0, 0},
	{"keeper-anonymous", "keeper's peak memory without mapped files", memory, 0, 0, 600},
	{"fetch-anonymous", "a stranger's peak memory without mapped files", memory, 0, 0, 300},
	{"entry-cpu-until-exit", "her CPU for each entry, until she has the image", "µs", 0.55, 0, 0},
}

func yearsSeries(releases int, who string) string { return fmt.Sprintf("years/%d/%s", releases, who) }

func yearsRows() (rows []plannedRow) {
	for _, releases := range yearsSizes {
		rows = append(rows, yearsRowsOf(releases)...)
	}
	return rows
}

// yearsRowsOf returns the rows years/RELEASES/FIGURE/BASELINE.
func yearsRowsOf(releases int) (rows []plannedRow) {
	smallest, largest := yearsSizes[0], yearsSizes[len(yearsSizes)-1]
	aimAt := func(size int, a aim) *aim {
		if size != releases || a.bound == 0 {
			return nil
		}
		return &a
	}
	figure := func(name, what, unit string) plannedRow {
		return plannedRow{
			name: fmt.Sprintf("years/%d/%s", releases, name),
			what: fmt.Sprintf("%s, %d releases", what, releases),
			unit: unit,
			ours: yearsSeries(releases, ours) + "/" + name,
		}
	}
	add := func(r plannedRow, suffix, who, peer string, a *aim) {
		r.name, r.who, r.peer, r.aim = r.name+suffix, who, peer, a
		rows = append(rows, r)
	}
	for _, f := range yearsFigures {
		r := figure(f.name, f.what, f.unit)
		of := func(size int, who string) string { return yearsSeries(size, who) + "/" + f.name }
		add(r, "/registry", "skopeo, docker-registry", of(releases, skopeo), aimAt(largest, aim{bound: f.limit}))
		add(r, "/before", earlier, of(releases, earlier), aimAt(smallest, aim{ratio: true, bound: 1.05}))
		if f.growth > 0 && releases != smallest {
			growth := aimAt(largest, aim{ratio: true, bound: f.growth})
			add(r, "/growth", fmt.Sprint("at ", smallest), of(smallest, ours), growth)
		}
	}
	for _, f := range yearsNodeFigures {
		r := figure(f.name, f.what, f.unit)
		before := cmp.Or(aimAt(smallest, aim{ratio: true, bound: 1.05}), aimAt(largest, aim{ratio: true, bound: f.before}))
		add(r, "/before", earlier, yearsSeries(releases, earlier)+"/"+f.name, before)
		if f.limit > 0 {
			add(r, "/limit", "", "", aimAt(largest, aim{bound: f.limit}))
		}
		if f.growth > 0 && releases != smallest {
			growth := aimAt(largest, aim{ratio: true, bound: f.growth})
			add(r, "/growth", fmt.Sprint("at ", smallest), yearsSeries(smallest, ours)+"/"+f.name, growth)
		}
	}
	replayed := yearsSeries(releases, ledgerReplay) + "/entry-cpu"
	add(figure("entry-bytes", "its traffic for each entry", "B"), "", "", "", aimAt(largest, aim{bound: 500}))
	add(figure("entry-cpu", "its CPU for each entry", "µs"), "/replay", ledgerReplay, replayed,
		aimAt(largest, aim{ratio: true, bound: 2.5}))
	add(figure("entry-cpu-until-exit", "the same, until fetch exits", "µs"), "/replay", ledgerReplay, replayed, nil)
	add(figure("background-cpu", "keeper's CPU without requests, soon after its start", "ms/s"), "", "", "", nil)
	return rows
}
