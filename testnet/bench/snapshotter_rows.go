package main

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
		row("disk", "disk usage after completion", memory, "first/disk", "plain Docker", "ordinary/disk", 1.4)
	}
	row := func(name, what, who string, most float64) {
		add(name, what, seconds, name+"/"+ourSnapshotter+"/time", who, name+"/"+overlayfs+"/time", most)
	}
	row("cri-far", "python through CRI, nobody has started it", ordinary, 0.25)
	row("docker-near", "docker run of python over loopback", ordinary, 0.2)
	row("cri-near", "the same through CRI", ordinary, 0.2)
	row("complete/start", "docker run of a complete image", overlayfs, 1.1)
	row("complete/cold", "reading all its files from disk", overlayfs, 1.2)
	row("complete/warm", "reading all its files again", overlayfs, 1.2)
	return rows
}
