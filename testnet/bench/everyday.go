package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/node/api"
)

// triesEach is how often a small job runs in a round. The first try fills the node's caches.
const triesEach = 3

// everyday measures the rows everyday/…. It starts only the machines that the plan needs.
func (r *rig) everyday(ctx context.Context, plan []plannedRow, s series) error {
	var errs []error
	for _, part := range []func(testing.TB, []plannedRow, series){r.jobsBySize, r.largeImageMoves, r.tinyPushes} {
		errs = append(errs, withFakeTB(ctx, func(t testing.TB) { part(t, plan, s) }))
	}
	return errors.Join(errs...)
}

func plannedJobs(plan []plannedRow, jobs []job) []job {
	return slices.DeleteFunc(slices.Clone(jobs), func(j job) bool { return !needs(plan, j.name) })
}

// jobsBySize measures the jobs that need a node with 1,000 images.
func (r *rig) jobsBySize(t testing.TB, plan []plannedRow, s series) {
	jobs, listings := plannedJobs(plan, slices.Concat(pageJobs, commandJobs)), plannedJobs(plan, interfaceJobs)
	if len(jobs)+len(listings) == 0 && !needs(plan, removalRow) {
		return
	}
	r.logf("filling a node with images")
	many := r.openDownloadLab(t, "", s).startWorkstation(max(fullImages/r.scale, fewImages), nil)
	measureListings := func(series string) {
		for _, j := range slices.Repeat(listings, r.rounds) {
			many.measure(j.name+series, j, triesEach)
		}
	}
	measureListings(withoutContainers)
	many.run(addContainers)
	measureListings(onMany)
	for round := 0; round < r.rounds && needs(plan, removalRow); round++ {
		many.compareRemovals()
	}
	if len(jobs) == 0 {
		return
	}
	few := r.openDownloadLab(t, "", s).startWorkstation(fewImages, nil)
	few.run(addContainers)
	for _, j := range jobs {
		for range r.rounds {
			few.measure(j.name+onFew, j, triesEach)
			many.measure(j.name+onMany, j, triesEach)
		}
	}
}

// compareRemovals removes 100 cached images with rm, and then lets gc free as much. It pulls them again after each.
func (w *workstation) compareRemovals() {
	removed := len(w.cached) / 5
	var names []string
	for _, img := range w.cached[:removed] {
		names = append(names, img.name())
	}
	remove := func(series, line string) api.ImagesHere {
		w.measure(removalRow+series, job{line: line}, 1)
		left, err := w.node.Images(w.t.Context(), api.ImagesRequest{})
		w.check(err)
		w.pullCached()
		return left
	}
	w.run("dockchain gc")
	afterRm := remove("/rm", "dockchain rm --yes "+strings.Join(names, " "))
	afterGC := remove("/gc", fmt.Sprint("dockchain gc --to ", afterRm.ImageBytes))
	if more := afterRm.Total - afterGC.Total; max(more, -more) > 1+removed/10 {
		w.t.Errorf("gc left %d images, and rm %d", afterGC.Total, afterRm.Total)
	}
}

// largeImageMoves measures each side of a move with a new node, and with a Docker that has no images.
func (r *rig) largeImageMoves(t testing.TB, plan []plannedRow, s series) {
	planned := slices.DeleteFunc(moves(), func(m move) bool { return !needs(plan, m.name) })
	if len(planned) == 0 {
		return
	}
	l := r.openDownloadLab(t, "", s)
	l.check(runQuietly("adding interfaces", l.place.Command("bash", "-ec", addContainers)))
	var docker *labMachine
	if slices.ContainsFunc(planned, move.needsDocker) {
		docker = &labMachine{Machine: l.startDocker()}
	}
	layouts := map[string][]string{}
	measure := func(m move, side string, j job) {
		err := withFakeTB(t.Context(), func(t testing.TB) {
			var engine *labMachine
			if m.needsDocker() {
				engine = docker
				engine.Run("docker", "image", "prune", "--all", "--force")
			}
			w := l.with(t, r).startWorkstation(fewImages, engine)
			w.env = append(w.env, layouts[m.compression]...)
			w.measure(m.name+"/"+side, j, 1)
		})
		if err != nil {
			t.Error(err)
		}
	}
	for _, m := range slices.Repeat(planned, r.rounds) {
		if layouts[m.compression] == nil {
			layouts[m.compression] = layOutVersions(l.t, m.compression)
		}
		measure(m, ours, m.job)
		measure(m, baseline, m.baseline)
	}
}

// tinyPushes counts the bytes that a node and docker-registry write for a push. A new node writes less than a used one.
func (r *rig) tinyPushes(t testing.TB, plan []plannedRow, s series) {
	if !needs(plan, tinyPushRow) {
		return
	}
	const earlier, counted = 1000, 200
	l := r.openDownloadLab(t, tinyPushRow, s)
	n := l.startWorkstation(fewImages, nil).node
	other, err := r.startDebianRegistryAt(t.Context(), endpoint{exec: l.within()}, "127.0.0.1:6000", "", l.client)
	l.check(err)
	t.Cleanup(other.remove)
	pusher, err := remote.NewPusher(remote.WithTransport(l.client.Transport))
	l.check(err)
	pushed := 0
	kilobytesEach := func(p *process, host string, pushes int) float64 {
		before, err := p.written()
		l.check(err)
		for range pushes {
			pushed++
			tag, err := name.NewTag(fmt.Sprintf("%s/app:%d", host, pushed))
			l.check(err)
			img, err := random.Image(2000, 1)
			l.check(err)
			l.check(pusher.Push(t.Context(), tag, img))
		}
		after, err := p.written()
		l.check(err)
		return float64(after-before) / 1e3 / float64(pushes)
	}
	kilobytesEach(n.process, n.addresses.Registry, earlier)
	for range r.rounds {
		l.record(ours, kilobytesEach(n.process, n.addresses.Registry, counted))
		l.record(debianRegistry, kilobytesEach(other.process, other.host, counted))
	}
}
