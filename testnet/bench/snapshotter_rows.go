package main

import (
	"path"
	"strings"
)

// snapshotterRows returns the benchmark rows for early starts with Docker and CRI.
func snapshotterRows() (rows []plannedRow) {
	add := func(name, what, unit, ours, who, peer string, most float64) {
		rows = append(rows, plannedRow{
			name:   "snapshotter/" + name,
			what:   what,
			unit:   unit,
			ours:   "snapshotter/" + ours,
			who:    who,
			peer:   "snapshotter/" + peer,
			aim:    &aim{ratio: true, bound: most},
			digits: 2,
		})
	}
	const ordinary, read = "ordinary pull", "files read, compressed"
	for _, image := range debianImageNames {
		row := func(name, what, unit, ours, who, peer string, most float64) {
			add(image+"/"+name, image+": "+what, unit, image+"/"+ours, who, image+"/"+peer, most)
		}
		row("started", "docker run, a member has started it", seconds, "started/time", ordinary, "ordinary/time", 0.125)
		row("first", "nobody has started it", seconds, "first/time", ordinary, "ordinary/time", 0.25)
		row("stargz", "nobody has started it", seconds, "first/time", "stargz-snapshotter", "stargz/time", 1)
		row("update", "a new top layer of 5 MB", seconds, "update/time", "without it", "started/time", 1.3)
		row("bytes", "received before the output", memory, "started/bytes", read, "read", 2)
		row("first-bytes", "the same, nobody has started it", memory, "first/bytes", read, "read", 2)
		row("received", "received until complete", memory, "first/total/received", "the image", "size", 1.15)
		row("cpu", "CPU until complete", seconds, "first/total/cpu", ordinary, "ordinary/total/cpu", 1.1)
		row("written", "written until complete", memory, "first/total/written", ordinary, "ordinary/total/written", 1.1)
		row("disk", "disk usage after completion", memory, "first/total/disk", ordinary, "ordinary/total/disk", 1.1)
	}
	row := func(name, what, who string, most float64) {
		add(name, what, seconds, name+"/"+ourSnapshotter+"/time", who, name+"/"+overlayfs+"/time", most)
	}
	row("cri-far", "python through CRI, nobody has started it", ordinary, 0.25)
	row("docker-near", "docker run of python over loopback", ordinary, 0.2)
	row("cri-near", "the same through CRI", ordinary, 0.2)
	row("complete/start", "docker run of a complete image", overlayfs, 1.1)
	row("complete/cold", "reading all its files from disk", overlayfs, 1.2)
	add("complete/cache", "page cache that this fills", memory,
		"complete/cache/"+ourSnapshotter, overlayfs, "complete/cache/"+overlayfs, 1.15)
	row("complete/warm", "reading all its files again", overlayfs, 1.2)
	return append(rows, beforeRows(rows)...)
}

// beforeRows returns rows that compare the times until the first output with those of the program -before.
func beforeRows(early []plannedRow) (rows []plannedRow) {
	for _, r := range early {
		name, series := strings.TrimPrefix(r.name, earlySeries), strings.TrimPrefix(r.ours, earlySeries)
		if path.Base(series) != "time" || path.Base(name) == stargz || hasPath(name, "/complete") {
			continue
		}
		r.name, r.aim = earlySeries+"/before"+name, &aim{ratio: true, bound: 1.15}
		r.who, r.peer = "earlier program", beforeSeries+series
		rows = append(rows, r)
	}
	return rows
}

// verifiedPullRows returns the rows for pods that use the snapshotter without early starts.
func verifiedPullRows() (rows []plannedRow) {
	for _, image := range debianImageNames {
		prefix := verifiedSeries + "/" + image + "/"
		add := func(source, peer, who, measure string, a *aim) {
			rows = append(rows, plannedRow{
				name:   prefix + peer + "/" + measure,
				what:   image + " from the " + source + ": " + measure + " until the output",
				unit:   seconds,
				ours:   prefix + source + "/" + measure,
				who:    who,
				peer:   prefix + peer + "/" + measure,
				aim:    a,
				digits: 2,
			})
		}
		add("member", spegel, "Spegel", "time", &aim{ratio: true, bound: 0.6})
		add("member", spegel, "Spegel", "cpu", &aim{ratio: true, bound: 0.8})
		add("member", earlier, earlier, "time", nil)
		add("member", earlier, earlier, "cpu", &aim{ratio: true, bound: 0.8}) // beside release 4ea78d7
		add("registry", "no-node", "no node", "time", &aim{ratio: true, bound: 0.7})
		add("registry", "no-node", "no node", "cpu", nil)
		add("registry", erofs, "containerd's EROFS", "time", nil)
		add("registry", erofs, "containerd's EROFS", "cpu", nil)
	}
	return rows
}
