package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	nethttp "net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// years measures an author's jobs, keeper and new users, for each size of the history.
func (r *rig) years(ctx context.Context, plan []plannedRow, s series) error {
	contenders := []struct {
		name, binary string
		measure      func(*yearsLab, context.Context) error
	}{
		{ours, r.binary, (*yearsLab).measureKeeper},
		{earlier, r.before, (*yearsLab).measureKeeper},
		{skopeo, "", (*yearsLab).measureRegistry},
		{ledgerReplay, "", (*yearsLab).measureReplay},
	}
	for _, releases := range yearsSizes {
		for _, c := range contenders {
			prefix := yearsSeries(releases, c.name)
			if !needs(plan, prefix) {
				continue
			}
			h, err := r.cachedHistory(ctx, releases)
			if err != nil {
				return fmt.Errorf("creating a history of %d releases: %w", releases, err)
			}
			err = r.inYearsLab(c.binary, h, func(l *yearsLab) error {
				err := c.measure(l, ctx)
				for _, name := range slices.Sorted(maps.Keys(l.samples)) {
					s[prefix+"/"+name] = l.samples[name]
					r.logf("%s/%s: %.0f", prefix, name, l.samples[name])
				}
				return err
			})
			if err != nil {
				return fmt.Errorf("%s: %w", prefix, err)
			}
		}
	}
	return nil
}

// commitOf returns the commit of a round. All go to the first repository.
func (l *yearsLab) commitOf(round int) commit {
	return newCommit((l.history.commits + round) * yearsRepos)
}

// measureKeeper runs a job, a search and a stranger's fetch in each round.
func (l *yearsLab) measureKeeper(ctx context.Context) error {
	home := filepath.Join(l.dir, "keeper")
	if err := l.history.copyTo(ctx, home); err != nil {
		return err
	}
	if err := l.warmUp(ctx, home); err != nil {
		return err
	}
	keeper, err := l.rig.runIsolated(ctx, l.server, home)
	if err != nil {
		return err
	}
	defer keeper.kill()
	anonymous := watchAnonymous(ctx, keeper.process)
	started, began := l.settledCPU(ctx, keeper.process, calmAfterStart), time.Now()
	l.samples.add("start-cpu", started*1e3)
	background := l.settledCPU(ctx, keeper.process, calmAfterStart) - started
	l.samples.add("background-cpu", background*1e3/time.Since(began).Seconds())
	l.dockchain(ctx, l.server, home, "status") // so that each measured one follows exactly one publish
	for round := 0; round < l.rig.rounds && l.err == nil; round++ {
		c, runner := l.commitOf(round), l.newMachine()
		idle := l.settledCPU(ctx, keeper.process, calmAfterCommand)
		job := l.publish(ctx, runner, c)
		l.samples.add("keeper-cpu-until-exit", (l.cpuOf(keeper.process)-idle)*1e3)
		l.record("job", runner, job)
		published := l.settledCPU(ctx, keeper.process, calmAfterCommand)
		l.samples.add("keeper-cpu", (published-idle)*1e3)
		if round == 0 {
			l.samples.add("first-keeper-cpu", (published-idle)*1e3)
		}

		l.dockchain(ctx, l.server, home, "status")
		shown := l.cpuOf(keeper.process)
		l.samples.add("status-cpu", (shown-published)*1e3)

		found := l.dockchain(ctx, l.server, home, "search", c.repo).output
		l.samples.add("search-cpu", (l.cpuOf(keeper.process)-shown)*1e3)
		if !strings.Contains(found, "alice/"+c.repo) {
			l.check(fmt.Errorf("a search does not find %s: %s", c.repo, found))
		}

		var release api.Published
		l.check(json.Unmarshal([]byte(job.output), &release))
		l.check(l.measureStranger(ctx, release.Magnet, l.history.entries()+(round+1)*releasesPerCommit))
	}
	l.samples.add("keeper-memory", float64(l.peakOf(keeper.process))/1e6)
	l.measureRevocations(ctx, keeper.process)
	l.samples.add("keeper-anonymous", float64(anonymous())/1e6)
	return nil
}

// measureRevocations lets a job revoke the digest that each round has published.
func (l *yearsLab) measureRevocations(ctx context.Context, keeper *process) {
	for round := 0; round < l.rig.rounds && l.err == nil; round++ {
		c, idle := l.commitOf(round), l.settledCPU(ctx, keeper, calmAfterCommand)
		l.run(ctx, l.newMachine(), "env", "DOCKCHAIN_CI_KEY="+l.history.keyFile(),
			l.rig.binary, "revoke", "--yes", "me/"+c.repo+"@"+c.image.root.Digest.String())
		l.samples.add("revoke-cpu", (l.settledCPU(ctx, keeper, calmAfterCommand)-idle)*1e3)
	}
}

// measureStranger lets a new node fetch link, whose author's log has that many entries.
func (l *yearsLab) measureStranger(ctx context.Context, link string, entries int) error {
	at := l.newMachine()
	n, err := l.rig.runIsolated(ctx, at, filepath.Join(l.dir, "stranger"))
	if err != nil {
		return err
	}
	defer n.remove()
	anonymous := watchAnonymous(ctx, n.process)
	idle := l.settledCPU(ctx, n.process, calmAfterCommand)
	l.dockchain(ctx, at, n.home, "fetch", link)
	l.samples.add("entry-cpu-until-exit", (l.cpuOf(n.process)-idle)*1e6/float64(entries))
	used := l.settledCPU(ctx, n.process, calmAfterCommand) - idle
	traffic := l.record("fetch", at, commandResult{cpu: used, peak: l.peakOf(n.process)})
	l.samples.add("fetch-anonymous", float64(anonymous())/1e6)
	l.samples.add("entry-bytes", traffic/float64(entries))
	l.samples.add("entry-cpu", used*1e6/float64(entries))
	return nil
}

// measureRegistry is measureKeeper for skopeo and docker-registry, which gets only the repository that the rounds use.
// A list of its tags stands for the search.
func (l *yearsLab) measureRegistry(ctx context.Context) error {
	client := &nethttp.Client{Transport: &nethttp.Transport{DialContext: l.server.DialContext}}
	address := l.server.Addr.String() + ":80"
	registry, err := l.rig.startDebianRegistryAt(ctx, endpoint{exec: l.server.Within()}, address, "", client)
	if err != nil {
		return err
	}
	defer registry.remove()
	for n := 0; n < l.history.commits; n += yearsRepos {
		l.check(newCommit(n).writeToRegistry(filepath.Join(filepath.Dir(registry.log), "data")))
	}
	copyCommand := func(from, to string) []string {
		return []string{
			skopeo, "--insecure-policy", "copy", "--src-tls-verify=false", "--dest-tls-verify=false", from, to,
		}
	}
	for round := range l.rig.rounds {
		c, layout, runner, stranger := l.commitOf(round), l.tempDir(), l.newMachine(), l.newMachine()
		l.check(c.writeLayout(layout))
		repo, idle := "docker://"+address+"/"+c.repo, l.cpuOf(registry.process)
		var job commandResult
		for _, a := range c.artifacts() {
			for _, tag := range a.tags {
				push := l.run(ctx, runner, copyCommand("oci:"+layout+":"+a.tags[0], repo+":"+tag)...)
				job.cpu, job.peak = job.cpu+push.cpu, max(job.peak, push.peak)
			}
		}
		l.record("job", runner, job)
		pushed := l.cpuOf(registry.process)
		l.samples.add("keeper-cpu", (pushed-idle)*1e3)
		l.samples.add("keeper-cpu-until-exit", (pushed-idle)*1e3)
		l.run(ctx, l.server, skopeo, "list-tags", "--tls-verify=false", repo)
		l.samples.add("search-cpu", (l.cpuOf(registry.process)-pushed)*1e3)
		l.record("fetch", stranger, l.run(ctx, stranger, copyCommand(repo+":latest", "oci:"+l.tempDir()+":latest")...))
	}
	l.samples.add("keeper-memory", float64(l.peakOf(registry.process))/1e6)
	return nil
}

func (l *yearsLab) measureReplay(ctx context.Context) error {
	for range l.rig.rounds {
		used, err := l.history.replay(ctx)
		if err != nil {
			return err
		}
		l.samples.add("entry-cpu", used*1e6)
	}
	return nil
}
