package main

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

const (
	fewImages, fullImages = 10, 1000
	// Names of series below a job's name.
	onFew, onMany, withoutContainers = "/few", "/many", "/no-containers"
	removalRow, tinyPushRow          = "everyday/rm-100", "everyday/tiny-push"
)

// A job is a line of bash whose CPU time is measured. [workstation.shell] lists the variables that it can use.
type job struct {
	name          string
	line          string
	before, after string  // these are not measured
	bound         float64 // the target for the ratio; 0 if there is none
	isRequest     bool    // only the node's time counts, because curl stands in for the browser
	needsStop     bool    // the node must not run
}

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

func jobName(words string) string {
	return strings.Trim(notInNames.ReplaceAllString(strings.ToLower(words), "-"), "-")
}

// commandJob returns a job that is named after a command and its flags.
func commandJob(command, args string) job {
	return job{name: "everyday/command/" + jobName(command), line: "dockchain " + command + " " + args}
}

// pageJob returns a job for a request of the page. rest continues the URL, and may be followed by a body.
func pageJob(request, rest string) job {
	name := strings.Replace(request+" ", "/ ", " one", 1) // an id follows such a path
	return job{name: "everyday/page/" + jobName(name), line: "page " + request + rest, isRequest: true}
}

func (j job) between(before, after string) job {
	j.before, j.after = before, after
	return j
}

func (j job) within(bound float64) job {
	j.bound = bound
	return j
}

func (j job) stopped() job {
	j.needsStop = true
	return j
}

// everydayRows returns the rows for the commands, and for the requests of the page.
func everydayRows() (rows []plannedRow) {
	add := func(name, what, mine, who, theirs string, bound float64) {
		row := plannedRow{name: name, what: what, unit: elapsed, ours: mine, who: who, peer: theirs, digits: 1}
		if bound > 0 {
			row.aim = &aim{ratio: true, bound: bound}
		}
		rows = append(rows, row)
	}
	what := func(j job) string { return "CPU of `" + strings.TrimSpace(j.line) + "`" }
	for _, j := range slices.Concat(pageJobs, commandJobs) {
		add(j.name, what(j)+", 1,000 images", j.name+onMany, "with 10 images", j.name+onFew, j.bound)
	}
	for _, j := range interfaceJobs {
		add(j.name, what(j)+", 20 containers", j.name+onMany, "without containers", j.name+withoutContainers, j.bound)
	}
	for _, m := range moves() {
		add(m.name, what(m.job)+", "+m.compression+" layers", m.name+"/"+ours, m.who, m.name+"/"+baseline, m.bound)
	}
	add(removalRow, "CPU of `rm` with 100 names among 1,000 images", removalRow+"/rm", "gc --to", removalRow+"/gc", 2)
	return append(rows, plannedRow{
		name: tinyPushRow, what: "written for a push of 2 kB to a used node", unit: "kB",
		ours: tinyPushRow + "/" + ours, who: debianRegistry, peer: tinyPushRow + "/" + debianRegistry,
		aim: &aim{ratio: true, bound: 3},
	})
}

// sortEverydayRows puts the worst ratios first among the rows everyday/…, which are the last of rows.
func sortEverydayRows(rows []Row) {
	first := slices.IndexFunc(rows, func(r Row) bool { return hasPath(r.Name, "everyday") })
	if first < 0 {
		return
	}
	ratio := func(r Row) float64 { return *cmp.Or(r.Ratio, new(float64)) }
	slices.SortStableFunc(rows[first:], func(a, b Row) int { return cmp.Compare(ratio(b), ratio(a)) })
}
