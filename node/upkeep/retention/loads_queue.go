package retention

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// loaderHeartbeatTimeout is how long the program that loads an image into Docker may go without reporting before
	// the load counts as failed.
	loaderHeartbeatTimeout = 30 * time.Second
	// loaderReconnectTimeout is how long to wait for the program that loads images into Docker to ask for a job. If it
	// is running, it asks within this time, even after a node restart.
	loaderReconnectTimeout = 2 * time.Second
	// jobPollTimeout limits a long poll for the next image to load into Docker.
	jobPollTimeout = 25 * time.Second
	// engineRetryInterval is the delay between attempts to reach an unresponsive Docker daemon while a load is
	// pending.
	engineRetryInterval = 5 * time.Second
)

type runningJob struct {
	api.LoadJob
	key                  string // the followed repository or tag; "" if the job only checks Docker
	assigned, lastReport time.Time
	began                bool // Docker has started the pull
}

// NextLoad waits for the next job for by, a program that loads images into Docker. It returns an empty job after
// jobPollTimeout.
func (l *Loads) NextLoad(ctx context.Context, by api.Loader) (api.LoadJob, error) {
	if l.deps.IsRegistry == nil || !l.deps.IsRegistry(by.Registry) {
		return api.LoadJob{}, l.checkRegistry(by)
	}
	defer l.addWaiter()()
	ctx, cancel := context.WithTimeout(ctx, jobPollTimeout)
	defer cancel()
	for {
		l.mu.Lock()
		changed := l.changed
		l.mu.Unlock()
		job, waits := l.nextJob(ctx, by)
		if job.ID != "" {
			return job, nil
		}
		var again <-chan time.Time
		if waits {
			again = time.After(time.Second)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
			return api.LoadJob{}, nil
		}
	}
}

func (l *Loads) checkRegistry(by api.Loader) error {
	p := &api.LoadProblem{
		Why: "this node has no registry from which Docker could pull",
		Fix: "dockchain run --registry 127.0.0.1:5000",
	}
	if by.Registry != "" {
		p = &api.LoadProblem{
			Why: fmt.Sprintf("the loader pulls from %.100s, which is not this node's registry", by.Registry),
			Fix: "give dockchain loader the same --registry as the node",
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.problem, l.loaderSeen, l.lastProbe = p, time.Now(), time.Now()
	return fmt.Errorf("%w: %s", api.ErrBadRequest, p.Why)
}

// addWaiter counts one more program as waiting for an image to load into Docker, until done is called.
func (l *Loads) addWaiter() (done func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waitingLoaders++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.waitingLoaders, l.loaderSeen = l.waitingLoaders-1, time.Now()
	}
}

// nextJob starts and returns the next job for the program that loads images into Docker, or returns an empty job.
// waits reports whether the caller must poll, because a job may become due just by time passing.
func (l *Loads) nextJob(ctx context.Context, by api.Loader) (job api.LoadJob, waits bool) {
	l.dispatchMu.Lock()
	defer l.dispatchMu.Unlock()
	l.markRevoked(ctx)
	due, waits := l.due()
	for _, key := range due {
		job, err := l.prepare(ctx, by, key)
		if ctx.Err() != nil {
			return api.LoadJob{}, true
		}
		if err != nil {
			l.refuse(key, digest.Digest(job.Digest), err)
		} else if job.Name != "" {
			return l.startJob(key, job), true
		}
	}
	return l.startJob("", api.LoadJob{}), waits
}

// due returns the followed repositories and tags whose newest release may be loaded into Docker now, longest waiting
// first. waits reports whether any release has yet to be loaded, now or later.
func (l *Loads) due() (keys []string, waits bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.abandonJob()
	now := l.deps.Clock.Now()
	for _, key := range slices.Sorted(maps.Keys(l.records)) {
		f, _ := l.deps.PinState.Pins.followed(key)
		if rec := l.records[key]; rec.needsLoad(f.Digest) && l.deps.PinState.IsPinned(f.Digest) {
			if waits = true; rec.nextAttempt(f.Digest, now).IsZero() {
				keys = append(keys, key)
			}
		}
	}
	if l.job != nil || (l.problem != nil && time.Since(l.lastProbe) < engineRetryInterval) {
		return nil, waits || l.job != nil
	}
	// The replacement for a revoked image waits neither for clients nor for other loads.
	isRevoked := func(key string) bool { return l.records[key].revoked }
	if slices.ContainsFunc(keys, isRevoked) || l.deps.Clients.HasActiveClients() {
		keys = slices.DeleteFunc(keys, func(key string) bool { return !isRevoked(key) })
	}
	slices.SortStableFunc(keys, func(a, b string) int { return l.records[a].At.Compare(l.records[b].At) })
	return keys, waits
}

// prepare builds the job that loads the newest release of the followed repository or tag key into Docker, if the
// user's trust rules allow it. job.Name is empty while an even newer release is being fetched.
func (l *Loads) prepare(ctx context.Context, by api.Loader, key string) (job api.LoadJob, err error) {
	f, _ := l.deps.PinState.Pins.followed(key)
	job.Digest = f.Digest.String()
	name, author, repo := key, ledger.AuthorID(""), ""
	if isThirdPartyKey(key) {
		ref, err := upstream.ParseRef(key)
		if err != nil {
			return job, err
		}
		repo = ref.Name()
	} else {
		r, err := newestRelease(ctx, l.deps.Catalog, key)
		if err != nil || r.Digest != f.Digest {
			return job, err
		}
		name, author, repo = l.deps.Catalog.RefOf(r.Author, r.Repo, r.Tag), r.Author, r.Repo
	}
	subject := fetch.Subject{Author: author, Repo: repo, Digest: f.Digest}
	if _, err := l.deps.Approver.CheckRelease(name)(ctx, subject); err != nil {
		return job, err
	}
	job.Name = path.Join(by.Registry, l.deps.RegistryPrefix, name)
	if job.Layers, err = l.layersOf(ctx, f.Digest); err != nil {
		l.log.Debug("the unpacked size of an image is not known", "name", name, "err", err)
	}
	return job, nil
}

// refuse records that the user's trust rules forbid loading image d, of the followed repository or tag key, into
// Docker. The load is retried later, because missing signatures may still arrive.
func (l *Loads) refuse(key string, d digest.Digest, why error) {
	s := loadFailure{Digest: d, State: api.LoadRefused, Backoff: minLoadBackoff}
	s.Reason, _ = api.Summarize(why)
	if isThirdPartyKey(key) {
		s.Backoff = l.deps.PinState.Cfg.FollowEvery // each retry queries the registry for signatures
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.recordFailure(key, s)
}

// startJob marks job, a load into Docker for the followed repository or tag key, as running and returns it. It returns
// an empty job if another is running or loading is off for key. With an empty key, the job only checks that Docker
// responds, and starts only if such a check was requested.
func (l *Loads) startJob(key string, job api.LoadJob) api.LoadJob {
	l.mu.Lock()
	defer l.mu.Unlock()
	rec, wanted := l.records[key]
	if l.job != nil || (!wanted && (key != "" || !l.probeWanted)) {
		return api.LoadJob{}
	}
	job.ID, job.Remove = rand.Text(), slices.Clone(rec.Replaced)
	if rec.Ours {
		job.Remove = append(job.Remove, rec.Loaded)
	}
	for other, r := range l.records {
		if other != key && r.Digest != "" {
			job.Check = append(job.Check, r.Loaded)
			job.Remove = slices.DeleteFunc(job.Remove, func(old api.Loaded) bool { return old.ID == r.Loaded.ID })
		}
	}
	l.job, l.probeWanted = &runningJob{LoadJob: job, key: key, assigned: time.Now(), lastReport: time.Now()}, false
	return job
}

// abandonJob fails the running load into Docker and schedules a retry, if the loading program has stopped sending
// heartbeats. The caller holds mu.
func (l *Loads) abandonJob() {
	if job := l.job; job != nil && time.Since(job.lastReport) > loaderHeartbeatTimeout {
		l.job = nil
		l.scheduleRetry(job, "the loader stopped")
	}
}

// ReportLoad records the progress or result of loading an image into Docker. It returns ErrNotFound if the job was
// canceled.
func (l *Loads) ReportLoad(_ context.Context, r api.LoadReport) error {
	if !slices.Contains([]string{api.LoadUnpacking, api.LoadDone, api.LoadNoRoom, api.LoadFailed, api.LoadNoEngine}, r.State) {
		return fmt.Errorf("%w: a load has no state %.40q", api.ErrBadRequest, r.State)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	job := l.job
	if job == nil || job.ID != r.ID {
		return fmt.Errorf("%w: no such load is running", api.ErrNotFound)
	}
	defer l.notifyLocked()
	job.lastReport, l.loaderSeen, l.problem = time.Now(), time.Now(), nil
	if r.State == api.LoadUnpacking {
		job.began = true
		return nil
	}
	l.job, l.lastProbe = nil, job.assigned
	why := strings.ToValidUTF8(r.Why[:min(len(r.Why), api.MaxSummary)], "")
	switch r.State {
	case api.LoadNoEngine:
		l.problem = &api.LoadProblem{Why: why, Fix: r.Fix}
	case api.LoadFailed:
		l.scheduleRetry(job, why)
	case api.LoadNoRoom:
		why = "Docker's disk needs " + units.Bytes(r.Missing) + " more"
		l.recordFailure(job.key, loadFailure{
			Digest:  digest.Digest(job.Digest),
			State:   api.LoadNoRoom,
			Reason:  why,
			Missing: r.Missing,
			Backoff: minLoadBackoff,
		})
	default:
		return l.recordLoaded(job, r)
	}
	return nil
}

// scheduleRetry records why job failed to load an image into Docker, and doubles the delay before the next attempt.
// The caller holds mu.
func (l *Loads) scheduleRetry(job *runningJob, why string) {
	s := loadFailure{Digest: digest.Digest(job.Digest), State: api.LoadFailed, Reason: why, Backoff: minLoadBackoff}
	if last := l.records[job.key].Failure; last.Digest == s.Digest && last.State == api.LoadFailed {
		s.Backoff = retry.Backoff{Min: minLoadBackoff, Max: maxLoadBackoff}.Next(last.Backoff)
	}
	l.recordFailure(job.key, s)
}

// recordFailure records why a release of the followed repository or tag key was not loaded into Docker. The caller
// holds mu.
func (l *Loads) recordFailure(key string, s loadFailure) {
	rec, ok := l.records[key]
	if !ok {
		return
	}
	if rec.Failure.Digest != s.Digest || rec.Failure.State != s.State {
		l.log.Warn("cannot load a followed image into Docker", "name", key, "state", s.State, "err", s.Reason)
	}
	s.At = l.deps.Clock.Now().UTC()
	rec.Failure = s
	l.records[key] = rec // the backoff applies even if saving fails
	if err := l.put(key, rec); err != nil {
		l.log.Warn("cannot save why an image was not loaded", "name", key, "err", err)
	}
}

// recordLoaded saves that job has loaded its image into Docker, as reported in r. The caller holds mu.
func (l *Loads) recordLoaded(job *runningJob, r api.LoadReport) error {
	for key, rec := range l.records {
		if slices.Contains(job.Check, rec.Loaded) {
			rec.removed = slices.Contains(r.Gone, rec.Loaded)
			l.records[key] = rec
		}
	}
	before, ok := l.records[job.key]
	if !ok {
		return nil
	}
	ours := slices.Clone(before.Replaced)
	if before.Ours {
		ours = append(ours, before.Loaded)
	}
	isNew := func(old api.Loaded) bool { return old.ID == r.Image }
	rec := loadRecord{
		Loaded: api.Loaded{Name: job.Name, ID: r.Image},
		Digest: digest.Digest(cmp.Or(r.Digest, job.Digest)),
		At:     l.deps.Clock.Now().UTC(),
		Ours:   !r.Had || slices.ContainsFunc(ours, isNew),
	}
	ours = slices.DeleteFunc(ours, func(old api.Loaded) bool { return isNew(old) || slices.Contains(r.Gone, old) })
	rec.Replaced = ours[max(0, len(ours)-maxReplaced):]
	l.log.Info("a followed image was loaded into Docker",
		"name", job.Name, "digest", rec.Digest, "elapsed", time.Since(job.assigned))
	l.records[job.key] = rec // prevents a second load even if saving fails
	return l.put(job.key, rec)
}
