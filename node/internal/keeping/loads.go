package keeping

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/kv"
)

// loadKey + the key of something followed -> loadRecord. It is apart from the follow's own record, which
// earlier releases read strictly. The queue is derived from both, so it survives a restart.
const loadKey = "load/"

const (
	// loadEvery is the least time between two loads of one image.
	loadEvery = 15 * time.Minute
	// A load that failed starts again after firstRetry, and then after twice as long each time.
	firstRetry, longestRetry = time.Minute, time.Hour
	// maxReplaced bounds the old images of one name that wait for their containers to go.
	maxReplaced = 50
)

// States of an [InDocker], and of a [LoadReport].
const (
	LoadWaiting   = "waiting"
	LoadUnpacking = "unpacking"
	LoadDone      = "loaded"
	LoadRemoved   = "removed"
	LoadRefused   = "refused"
	LoadNoRoom    = "no room"
	LoadFailed    = "failed"
	LoadNoEngine  = "no engine"
)

// InDocker is how far the newest release of a followed image is in Docker.
type InDocker struct {
	// State is waiting, unpacking, loaded, removed (by the user, from Docker), refused (by the user's rules),
	// no room, or failed.
	State   string    `json:"state"`
	Name    string    `json:"name,omitempty"`    // in Docker, of the release that was loaded last
	Digest  string    `json:"digest,omitempty"`  // of that release
	Since   time.Time `json:"since,omitzero"`    // when it was loaded
	Next    time.Time `json:"next,omitzero"`     // when the newest release is loaded, or tried again
	Why     string    `json:"why,omitempty"`     // why it is not loaded
	Missing int64     `json:"missing,omitempty"` // bytes that Docker's disk lacks
}

// LoadProblem is why no image can be loaded into Docker.
type LoadProblem struct {
	Why string `json:"why"`
	Fix string `json:"fix"` // a command, or what to do
}

// Loaded is an image that a loader put into Docker.
type Loaded struct {
	Name string `json:"name"` // localhost:5000/alice/app:1.0
	ID   string `json:"id"`   // Docker's
}

// loadRecord is what became of the loads of something followed.
type loadRecord struct {
	Loaded   Loaded        `json:"loaded,omitzero"`
	Digest   digest.Digest `json:"digest,omitempty"`
	At       time.Time     `json:"at,omitzero"`
	Ours     bool          `json:"ours,omitempty"`     // Docker did not have it before
	Replaced []Loaded      `json:"replaced,omitempty"` // ours, and still in Docker
	Again    bool          `json:"again,omitempty"`    // the user asked for it: it waits for no pause
	Setback  setback       `json:"setback,omitzero"`

	removed bool // from Docker, as the loader saw last
}

// setback is why a release was not loaded.
type setback struct {
	Digest  digest.Digest `json:"digest"`
	State   string        `json:"state"`
	Why     string        `json:"why"`
	Missing int64         `json:"missing,omitempty"`
	At      time.Time     `json:"at"`
	Pause   time.Duration `json:"pause"`
}

func decodeLoad(b []byte) (r loadRecord, err error) {
	if err = json.Unmarshal(b, &r); err == nil && (r.Setback.Pause < 0 || len(r.Replaced) > maxReplaced) {
		err = errors.New("a load beyond its limits")
	}
	return r, err
}

// lacks reports whether a release is yet to be loaded.
func (r loadRecord) lacks(newest digest.Digest) bool {
	return newest != "" && (r.Again || newest != r.Digest)
}

// next is when a release may be loaded; zero: now.
func (r loadRecord) next(newest digest.Digest, now time.Time) time.Time {
	began, pause := r.At, loadEvery
	if r.Setback.Digest == newest {
		began, pause = r.Setback.At, r.Setback.Pause
	} else if r.Again {
		return time.Time{}
	}
	if isOver(began, pause, now) {
		return time.Time{}
	}
	return began.Add(pause)
}

// Loads decides which followed images Docker gets, and when. A loader does the work: it has access to Docker,
// which the node may lack. It asks with [Loads.NextLoad], and answers with [Loads.ReportLoad].
type Loads struct {
	*Room

	log      *slog.Logger
	choosing sync.Mutex // one loader at a time gets a job

	mu      sync.Mutex
	records map[string]loadRecord // by the key of what is followed
	changed chan struct{}         // closed when any of the following has
	job     *runningJob           // nil: none
	asking  int                   // loaders that wait for a job
	seen    time.Time             // when a loader was here last
	looks   bool                  // somebody wants to know whether Docker answers
	looked  time.Time             // when the last job began that has ended
	problem *LoadProblem          // nil: Docker answered
}

// NewLoads reads what was loaded.
func NewLoads(r *Room, log *slog.Logger) (*Loads, error) {
	l := &Loads{Room: r, log: log, records: map[string]loadRecord{}, changed: make(chan struct{})}
	err := r.Store.Storage().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(loadKey, "") {
			rec, err := decodeLoad(b)
			if err != nil {
				log.Warn("cannot read what was loaded into Docker; it is loaded again", "name", key, "err", err)
				rec = loadRecord{}
			}
			if _, followed := r.Pins.Keeping.Pins.followed(key); followed { // an earlier release may have ended that
				l.records[key] = rec
			}
		}
		return tx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("reading what was loaded into Docker: %w", err)
	}
	return l, nil
}

// want has the newest release of something followed loaded now, and each later one.
func (l *Loads) want(key string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	rec := l.records[key]
	rec.Again, rec.Setback = true, setback{}
	return l.put(key, rec)
}

// put saves a record. The caller holds mu.
func (l *Loads) put(key string, rec loadRecord) error {
	if err := l.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(loadKey+key, peers.Encode(rec)) }); err != nil {
		return fmt.Errorf("saving what is loaded into Docker: %w", problem.SpaceError(err))
	}
	l.records[key] = rec
	l.wake()
	return nil
}

// forget ends the loads of what is not followed any more. Its record went with the follow's, and its images stay
// in Docker.
func (l *Loads) forget(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.records, key)
	if l.job != nil && l.job.key == key {
		l.job = nil // the loader stops at its next report
	}
	l.wake()
}

// notice has the queue looked at again.
func (l *Loads) notice() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wake()
}

// wake does the same. The caller holds mu.
func (l *Loads) wake() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// describe is nil for what is not loaded into Docker.
func (l *Loads) describe(key string, newest digest.Digest) *InDocker {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.giveUp()
	rec, ok := l.records[key]
	if !ok {
		return nil
	}
	d := &InDocker{State: LoadWaiting, Name: rec.Loaded.Name, Digest: rec.Digest.String(), Since: rec.At}
	switch {
	case l.job != nil && l.job.key == key && l.job.began:
		d.State = LoadUnpacking
	case rec.lacks(newest):
		d.Next = rec.next(newest, l.Now())
		if s := rec.Setback; s.Digest == newest {
			d.State, d.Why, d.Missing = s.State, s.Why, s.Missing
		}
	case rec.removed:
		d.State = LoadRemoved
	case rec.Digest != "":
		d.State = LoadDone
	}
	return d
}

// lookWithin is how long a loader may take to say whether Docker answers.
const lookWithin = 8 * time.Second

// look has the loader find out now whether Docker answers, and which images it still has. It is nil if all is
// well, or nothing is to be loaded.
func (l *Loads) look(ctx context.Context) *LoadProblem {
	asked := time.Now()
	ctx, cancel := context.WithTimeout(ctx, lookWithin)
	defer cancel()
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.records) == 0 || l.Net == nil {
		return nil
	}
	l.looks = true
	l.wake()
	for !l.looked.After(asked) && (l.job == nil || !l.job.began) && ctx.Err() == nil {
		if l.asking == 0 && l.job == nil && time.Since(asked) > loaderWithin {
			break
		}
		changed := l.changed
		l.mu.Unlock()
		select {
		case <-changed:
		case <-time.After(loaderWithin / 4):
		}
		l.mu.Lock()
	}
	if l.asking == 0 && l.job == nil && l.seen.Before(asked) {
		return &LoadProblem{Why: "this node has no access to Docker, and its loader is not running", Fix: "sudo systemctl enable --now dockchain-load"}
	}
	return l.problem
}
