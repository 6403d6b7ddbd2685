package main

import "fmt"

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
	{"keeper-memory", "keeper's peak memory", memory, 0, 500},
	{"fetch-bytes", "traffic of a stranger's first fetch", "kB", 0, 0},
	{"fetch-cpu", "CPU of that stranger", elapsed, 0, 0},
	{"fetch-memory", "peak memory of that stranger", memory, 0, 300},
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
	replayed := yearsSeries(releases, ledgerReplay) + "/entry-cpu"
	add(figure("entry-bytes", "its traffic for each entry", "B"), "", "", "", aimAt(largest, aim{bound: 500}))
	add(figure("entry-cpu", "its CPU for each entry", "µs"), "/replay", ledgerReplay, replayed,
		aimAt(largest, aim{ratio: true, bound: 2.5}))
	add(figure("entry-cpu-until-exit", "the same, until fetch exits", "µs"), "/replay", ledgerReplay, replayed, nil)
	add(figure("background-cpu", "keeper's CPU without requests, soon after its start", "ms/s"), "", "", "", nil)
	return rows
}
