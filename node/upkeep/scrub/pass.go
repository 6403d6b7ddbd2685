package scrub

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
)

const (
	passInterval = 7 * 24 * time.Hour
	// startDelay postpones the integrity check of all blobs after startup, so that it does not compete for the disk
	// while the machine boots.
	startDelay = time.Minute
	// pollInterval is how often the wall clock is read to see whether the next check of all blobs is due. One long
	// timer would not work, because timers stop while a laptop sleeps.
	pollInterval = time.Hour
	// saveInterval is how often the check of all blobs saves its position, so that little is repeated after a crash.
	saveInterval = 5 * time.Minute

	progressKey = "scrub"
)

// progress is the saved position of the periodic integrity check of all blobs.
type progress struct {
	Finished time.Time     `json:"finished,omitzero"` // when the last check of all blobs ended; zero during one
	After    digest.Digest `json:"after,omitempty"`   // the last blob that the current pass has checked
}

func (s *Scrubber) runPasses(ctx context.Context) {
	p := s.loadProgress()
	for wait := startDelay; retry.Sleep(ctx, wait); wait = pollInterval {
		if time.Since(p.Finished).Abs() >= passInterval {
			p = s.pass(ctx, p.After)
			s.saveProgress(p)
		}
	}
}

// pass verifies the hash of every blob whose digest sorts after the given one. It returns the time at which it
// finished or, if it was interrupted, the last digest that it checked.
func (s *Scrubber) pass(ctx context.Context, after digest.Digest) progress {
	pace, saved := newPacer(ctx, always), time.Now()
	err := s.deps.Blobs.Walk(func(d digest.Digest, _ int64) error {
		if d <= after {
			return nil
		}
		s.check(ctx, d, pace)
		if err := ctx.Err(); err != nil {
			return err
		}
		after = d
		if time.Since(saved) >= saveInterval {
			s.saveProgress(progress{After: after})
			saved = time.Now()
		}
		return nil
	})
	if err == nil {
		return progress{Finished: time.Now().UTC()}
	}
	if ctx.Err() == nil {
		s.log.Warn("cannot list the blobs to check", "err", err)
	}
	return progress{After: after}
}

func (s *Scrubber) loadProgress() (p progress) {
	err := s.deps.Records.View(func(tx kv.Txn) error {
		b, err := tx.Get(progressKey)
		if err != nil {
			return err
		}
		return json.Unmarshal(b, &p)
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		s.log.Warn("cannot read the progress of the scrub", "err", err)
	}
	return p
}

func (s *Scrubber) saveProgress(p progress) {
	b, err := json.Marshal(p)
	if err == nil {
		err = s.deps.Records.Update(func(tx kv.Txn) error { return tx.Set(progressKey, b) })
	}
	if err != nil {
		s.log.Warn("cannot save the progress of the scrub", "err", err)
	}
}
