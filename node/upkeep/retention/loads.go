package retention

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// loadKey is the database key prefix of loadRecords; the rest of the key is the followed repository or tag. The queue
// of images to load into Docker is derived from these and the followRecords, so it survives a restart.
const loadKey = "load/"

const (
	// minLoadInterval is the least time between loading two releases of one followed repository or tag into Docker. It
	// does not apply if the loaded release was revoked.
	minLoadInterval = 15 * time.Minute
	// minLoadBackoff and maxLoadBackoff bound the doubling delay between attempts to load an image into Docker.
	minLoadBackoff, maxLoadBackoff = time.Minute, time.Hour
	// maxReplaced limits the superseded images per name that await removal from Docker because containers still use
	// them.
	maxReplaced = 50
)

// loadRecord is the saved state of loading the releases of a followed repository or tag into Docker.
type loadRecord struct {
	Loaded   api.Loaded    `json:"loaded,omitzero"`
	Digest   digest.Digest `json:"digest,omitempty"`
	At       time.Time     `json:"at,omitzero"`
	Ours     bool          `json:"ours,omitempty"`     // dockchain added the image to Docker, and so may remove it
	Replaced []api.Loaded  `json:"replaced,omitempty"` // older images that the loader added and has yet to remove
	Forced   bool          `json:"again,omitempty"`    // requested by the user, so minLoadInterval does not apply
	Failure  loadFailure   `json:"setback,omitzero"`

	removed bool // the loader last reported the image missing from Docker
	revoked bool // the release now in Docker was revoked; set by markRevoked
}

// loadFailure records why a release was not loaded into Docker.
type loadFailure struct {
	Digest  digest.Digest `json:"digest"`
	State   string        `json:"state"`
	Reason  string        `json:"why"`
	Missing int64         `json:"missing,omitempty"`
	At      time.Time     `json:"at"`
	Backoff time.Duration `json:"pause"`
}

func decodeLoad(b []byte) (r loadRecord, err error) {
	if err = json.Unmarshal(b, &r); err == nil && (r.Failure.Backoff < 0 || len(r.Replaced) > maxReplaced) {
		err = errors.New("invalid load record")
	}
	return r, err
}

// needsLoad reports whether newest, the latest image of a followed repository or tag, has yet to be loaded into
// Docker.
func (r loadRecord) needsLoad(newest digest.Digest) bool {
	return newest != "" && (r.Forced || newest != r.Digest)
}

// nextAttempt returns when the image newest may be loaded into Docker, or the zero time if it may be loaded now.
func (r loadRecord) nextAttempt(newest digest.Digest, now time.Time) time.Time {
	began, pause := r.At, minLoadInterval
	if r.Failure.Digest == newest {
		began, pause = r.Failure.At, r.Failure.Backoff
	} else if r.Forced || r.revoked {
		return time.Time{}
	}
	if hasElapsed(began, pause, now) {
		return time.Time{}
	}
	return began.Add(pause)
}

// LoadsDeps are the dependencies of [Loads].
type LoadsDeps struct {
	Records  kv.Bucket
	Blobs    *blobs.Store
	Clock    clock.Source
	Net      peers.Network
	Clients  activePulls
	Catalog  releaseCatalog
	Content  blobReader
	Approver releaseChecker
	PinState *PinState
	// IsRegistry reports whether a host or host:port names this node's registry. It may be nil.
	IsRegistry func(host string) bool
	// RegistryPrefix is the path below which the node's registry serves this peer-to-peer network's images. A node can
	// join several networks, and the prefix of its primary one is "".
	RegistryPrefix string
}

// Loads decides which followed images Docker gets, and when. A loader does the work: it has access to Docker,
// which the node may lack. It asks with [Loads.NextLoad], and answers with [Loads.ReportLoad].
type Loads struct {
	deps       LoadsDeps
	log        *slog.Logger
	dispatchMu iolock.Lock // held while choosing the next image to load into Docker

	mu             sync.Mutex
	records        map[string]loadRecord // Docker load state of each followed repository or tag
	changed        chan struct{}         // closed and replaced when the state changes
	job            *runningJob           // the running Docker load or check; nil if there is none
	waitingLoaders int                   // number of NextLoad calls that are waiting for a job
	loaderSeen     time.Time             // last contact with the program that loads images into Docker
	probeWanted    bool                  // a check of Docker's availability was requested
	lastProbe      time.Time             // when Docker's availability was last tested
	problem        *api.LoadProblem      // why nothing can be loaded into Docker; nil if Docker responded
}

// NewLoads returns a Loads with the state saved in deps.Records.
func NewLoads(deps LoadsDeps, log *slog.Logger) (*Loads, error) {
	l := &Loads{
		deps:    deps,
		log:     log,
		records: map[string]loadRecord{},
		changed: make(chan struct{}),
	}
	err := deps.Records.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(loadKey, "") {
			rec, err := decodeLoad(b)
			if err != nil {
				log.Warn("cannot read what was loaded into Docker; it is loaded again", "name", key, "err", err)
				rec = loadRecord{}
			}
			// Skip the records of names that are no longer followed. An earlier version of dockchain, which does not
			// know these records, may have unfollowed a name and left its record behind.
			if _, followed := deps.PinState.Pins.followed(key); followed {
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

// enable turns on automatic loading into Docker for the followed repository or tag key, and schedules its newest
// release immediately.
func (l *Loads) enable(key string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	rec := l.records[key]
	rec.Forced, rec.Failure = true, loadFailure{}
	return l.put(key, rec)
}

// put saves rec, the Docker load state of the followed repository or tag key. The caller holds mu.
func (l *Loads) put(key string, rec loadRecord) error {
	err := l.deps.Records.Update(func(tx kv.Txn) error { return tx.Set(loadKey+key, peers.Encode(rec)) })
	if err != nil {
		return fmt.Errorf("saving what is loaded into Docker: %w", api.SpaceError(err))
	}
	l.records[key] = rec
	l.notifyLocked()
	return nil
}

// forget stops loading new releases into Docker for key, a repository or tag that is no longer followed. The caller
// deletes the database record. Images that are already loaded stay in Docker.
func (l *Loads) forget(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.records, key)
	if l.job != nil && l.job.key == key {
		l.job = nil // the loader stops at its next report
	}
	l.notifyLocked()
}

// notify wakes the goroutines that wait for a change in the queue of images to load into Docker.
func (l *Loads) notify() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.notifyLocked()
}

// notifyLocked wakes the goroutines that wait for a change in the queue of images to load into Docker. The caller
// holds mu.
func (l *Loads) notifyLocked() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// describe returns the status of loading newest, the latest image of the followed repository or tag key, into Docker.
// It returns nil if loading is off for key.
func (l *Loads) describe(key string, newest digest.Digest) *api.InDocker {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.abandonJob()
	rec, ok := l.records[key]
	if !ok {
		return nil
	}
	d := &api.InDocker{State: api.LoadWaiting, Name: rec.Loaded.Name, Digest: rec.Digest.String(), Since: rec.At}
	switch {
	case l.job != nil && l.job.key == key && l.job.began:
		d.State = api.LoadUnpacking
	case rec.needsLoad(newest):
		d.Next = rec.nextAttempt(newest, l.deps.Clock.Now())
		if s := rec.Failure; s.Digest == newest {
			d.State, d.Why, d.Missing = s.State, s.Reason, s.Missing
		}
	case rec.removed:
		d.State = api.LoadRemoved
	case rec.Digest != "":
		d.State = api.LoadDone
	}
	return d
}

// engineProbeTimeout is how long the program that loads images into Docker may take to report whether Docker responds.
const engineProbeTimeout = 8 * time.Second

// probeEngine asks the program that loads images into Docker whether Docker responds, and which loaded images Docker
// still has. It returns nil if Docker responds or nothing is to be loaded.
func (l *Loads) probeEngine(ctx context.Context) *api.LoadProblem {
	asked := time.Now()
	ctx, cancel := context.WithTimeout(ctx, engineProbeTimeout)
	defer cancel()
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.records) == 0 || !l.deps.Net.IsOnline() {
		return nil
	}
	l.probeWanted = true
	l.notifyLocked()
	for !l.lastProbe.After(asked) && (l.job == nil || !l.job.began) && ctx.Err() == nil {
		if l.waitingLoaders == 0 && l.job == nil && time.Since(asked) > loaderReconnectTimeout {
			break
		}
		changed := l.changed
		l.mu.Unlock()
		select {
		case <-changed:
		case <-time.After(loaderReconnectTimeout / 4):
		}
		l.mu.Lock()
	}
	if l.waitingLoaders == 0 && l.job == nil && l.loaderSeen.Before(asked) {
		return &api.LoadProblem{
			Why: "this node has no access to Docker, and its loader is not running",
			Fix: "sudo systemctl enable --now dockchain-load",
		}
	}
	return l.problem
}
