package robustness

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

const (
	authorRounds = 3
	maxJobs      = 5
	// maxJobFault is the longest freeze or outage. A job must outlast it.
	maxJobFault = 40 * time.Second
)

// A task is what a job does: it publishes image as tag, unless from or kind is set.
type task struct {
	tag   string
	image *world.Image
	from  string // the release to promote
	kind  string // of the referrer to attach
}

// newTask returns a task with that unique id. Most build on the first release, so that they meet.
func (r *run) newTask(id string, earlier []*job) task {
	sources := slices.DeleteFunc(slices.Clone(earlier), func(j *job) bool { return j.Err != nil || j.tag == "app:latest" })
	tag := pick(r, "app:latest", "app:"+id, "tool:"+id)
	if len(sources) == 0 || r.dice.IntN(3) == 0 {
		return task{tag: tag, image: r.w.Registry.Push("org/source:1", 1+r.dice.Int64N(200_000))}
	}
	source := pick(r, sources[0], sources[0], pick(r, sources...))
	attach := task{tag: source.tag, image: source.image, kind: "kind" + id}
	return pick(r, attach, attach, task{tag: tag, image: source.image, from: source.tag})
}

func (r *run) startJob(m *world.Member, do task) *job {
	latency := pick(r, time.Millisecond, 20*time.Millisecond, 150*time.Millisecond)
	m.Host.SetLink(simnet.Link{Latency: latency, Bandwidth: pick(r, 1e5, 1e7)})
	j := &job{machine: m, task: do}
	switch {
	case do.from != "":
		j.Publication = m.StartPromote(do.from, do.tag, do.image)
	case do.kind != "":
		j.Publication = m.StartAttach(do.tag, do.image, do.kind, pick(r, 100, 100_000))
	default:
		j.Publication = m.StartPublish(do.tag, do.image)
	}
	return j
}

// A job is one machine's publish.
type job struct {
	*world.Publication
	machine *world.Member
	task
	wasKilled bool
	hadLog    bool // at its end
	// wasEarly means that a fault hit before the job had reached the keeper, which it then reports at once.
	wasEarly bool
}

// RunAuthors runs one seed of jobs and a laptop that publish through one keeper at the same time.
func RunAuthors(t *sim.T, seed uint64) { newRun(t, seed).runAuthors() }

// RunAuthorsWithProofs is RunAuthors with jobs that sign from proofs. A job with a new image must not fetch the log.
func RunAuthorsWithProofs(t *sim.T, seed uint64) {
	r := newRun(t, seed)
	r.w.UseProofs()
	jobs, seen := 0, map[*world.Image]bool{}
	for _, j := range r.runAuthors() {
		if j.machine.Config.CIKey != "" {
			jobs++
			r.check(seen[j.image] || !j.hadLog, violation{rule: publishWorks}, "%s has fetched the log", j.machine)
		}
		seen[j.image] = true
	}
	t.Logf("%d of %d jobs have fetched the log", len(r.w.Fallbacks()), jobs)
}

func (r *run) runAuthors() []*job {
	t := r.t
	keeper := r.w.Site(1, world.NoSecret)[0]
	laptop, stranger := r.w.Site(1, world.NoSecret, world.Keeper(keeper))[0], r.w.Site(1, world.NoSecret)[0]
	keeper.Follow(laptop, "*")
	key := laptop.CIKey()

	var all, failed []*job
	for round := range authorRounds + 1 {
		var jobs []*job
		for _, j := range failed[:min(len(failed), maxJobs)] {
			jobs = append(jobs, r.startJob(r.w.Job(key), j.task))
		}
		isLast := round == authorRounds // it only repeats jobs, without faults
		for i, n := len(jobs), 1+r.dice.IntN(maxJobs); i <= n && !isLast; i++ {
			m := laptop
			if i < n {
				m = r.w.Job(key)
			}
			jobs = append(jobs, r.startJob(m, r.newTask(fmt.Sprintf("%d.%d", round, i), all)))
		}
		if !isLast {
			r.disturb(keeper, laptop, jobs)
		}
		all, failed = append(all, jobs...), r.awaitJobs(laptop, jobs)
	}

	author := laptop.Author()
	time.Sleep(2 * time.Minute) // all nodes compare their logs
	for _, m := range []*world.Member{keeper, laptop, stranger} {
		status, err := m.API().Author(t.Context(), author)
		r.check(err == nil && status.Frozen == "", violation{rule: noFreeze}, "%s: %q, %v", m, status.Frozen, err)
	}
	laptop.Stop()
	r.checkTags(keeper, stranger, all)
	t.Logf("checks: %v", r.judged)
	return all
}

// disturb kills or freezes some jobs, and may restart the keeper.
func (r *run) disturb(keeper, laptop *world.Member, jobs []*job) {
	const greetingTime = 3 * time.Second
	began, frozen := time.Now(), map[*job]bool{}
	for range r.dice.IntN(4) {
		time.Sleep(time.Duration(r.dice.Int64N(int64(pick(r, 30*time.Millisecond, time.Second, 5*time.Second)))))
		j, length := pick(r, jobs...), time.Duration(r.dice.Int64N(int64(maxJobFault)))
		isEarly := time.Since(began) < greetingTime
		switch kind := r.dice.IntN(3); {
		case kind == 0:
			pick(r, keeper.Kill, keeper.Stop)()
			time.Sleep(length / 4)
			keeper.Start()
			for _, j := range jobs {
				j.wasEarly = j.wasEarly || isEarly
			}
		case j.wasKilled || frozen[j]:
		case kind == 1 && j.machine != laptop:
			j.wasKilled = true
			j.machine.Freeze() // for good
			j.Cancel()
		default:
			j.wasEarly, frozen[j] = j.wasEarly || isEarly, true
			time.AfterFunc(length, j.machine.Freeze())
		}
	}
	time.Sleep(maxJobFault)
}

// awaitJobs destroys the machine of each job that has ended, and returns those that failed.
func (r *run) awaitJobs(laptop *world.Member, jobs []*job) (failed []*job) {
	for _, j := range jobs {
		if j.Wait(); j.Err != nil {
			failed = append(failed, j)
		}
		isExcused := j.wasKilled || j.wasEarly && errors.Is(j.Err, api.ErrKeeperAbsent)
		r.check(j.Err == nil || isExcused, violation{rule: publishWorks}, "%s on %s: %v", j.tag, j.machine, j.Err)
		if j.machine != laptop {
			j.hadLog = j.machine.HasOwnLog()
			j.machine.LoseData()
		}
	}
	return failed
}

// checkTags pulls each tag, after the keeper has crashed and freed all that it may.
func (r *run) checkTags(keeper, stranger *world.Member, jobs []*job) {
	keeper.Kill()
	keeper.Start()
	time.Sleep(time.Minute)
	_, _ = keeper.API().Collect(r.t.Context(), api.CollectRequest{To: new(int64(1)), Grace: new(time.Duration)}, nil) // it cannot get that far
	for _, j := range jobs {
		p := &pull{Pull: stranger.Skopeo().Pull(j.Name)}
		isNoOlder := slices.ContainsFunc(jobs, func(other *job) bool {
			return other.tag == j.tag && p.Got(other.Image) && (other.Err != nil || other.Entry >= j.Entry)
		})
		isUnreleased := j.Err != nil && p.Status() == http.StatusNotFound
		r.check(isNoOlder || isUnreleased, violation{rule: releaseWorks, pull: p}, "%s published it with the error %v", j.machine, j.Err)
		if j.kind != "" && j.Err == nil {
			kinds := stranger.Referrers(j.Image)
			r.check(slices.Contains(kinds, j.kind), violation{rule: releaseWorks}, "%s has %v, but no %s", j.tag, kinds, j.kind)
		}
	}
}
