package forward

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Journal is the source of the forwarded entries. *journal.Journal implements it.
type Journal interface {
	// Number returns the journal's identifying number, or 0 if it has no entries yet.
	Number() uint64
	// Size returns the number of entries, including pruned ones.
	Size() uint64
	// Read calls f with each stored entry in order, starting at number from.
	Read(ctx context.Context, from uint64, f func(n uint64, e runs.Event) error) error
	// Grown returns a channel that is closed at the next append.
	Grown() <-chan struct{}
}

// Service forwards journal entries to the configured endpoints. It is safe for concurrent use.
type Service struct {
	cfg       Config
	log       *slog.Logger
	endpoints []*endpoint
}

// New returns a Service with each endpoint's saved position loaded. New endpoints start at the journal's end, unless
// FromStart is set. Nothing is sent before Run.
func New(cfg Config) (*Service, error) {
	if err := Validate(cfg.Endpoints); err != nil {
		return nil, fmt.Errorf("forwarding the journal: %w", err)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	s := &Service{cfg: cfg, log: cfg.Log.With("component", "journal")}
	for _, e := range cfg.Endpoints {
		ep, err := s.newEndpoint(e.withDefaults())
		if err != nil {
			return nil, fmt.Errorf("forwarding the journal: endpoint %q: %w", e.Name, err)
		}
		s.endpoints = append(s.endpoints, ep)
	}
	if err := s.loadCursors(); err != nil {
		return nil, fmt.Errorf("forwarding the journal: reading the progress of endpoints: %w", err)
	}
	return s, nil
}

// Run forwards entries to the enabled endpoints until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, ep := range s.endpoints {
		if !ep.Disabled {
			wg.Go(func() { s.runEndpoint(ctx, ep) })
		}
	}
	return nil
}

// runEndpoint sends ep the entries that it lacks, until ctx is done. It holds no entries while it waits.
func (s *Service) runEndpoint(ctx context.Context, ep *endpoint) {
	defer ep.client.CloseIdleConnections()
	for failures := 0; ctx.Err() == nil; {
		grown := s.cfg.Journal.Grown()
		sent, err := s.step(ctx, ep)
		switch {
		case ctx.Err() != nil:
		case err != nil:
			failures++
			ep.recordFailure(err)
			if failures == 1 || failures == ep.Threshold {
				s.log.Warn("cannot send the journal to an endpoint",
					"endpoint", ep.Name, "failures", failures, "err", err)
			}
			retry.Sleep(ctx, ep.retryDelay(failures, err))
		case sent:
			if failures >= ep.Threshold {
				s.log.Info("the journal is sent to an endpoint again", "endpoint", ep.Name)
			}
			failures = 0
		default:
			select {
			case <-ctx.Done():
			case <-grown:
			}
		}
	}
}

// step sends ep's next batch, if any, and advances its cursor. sent means that the caller should continue without
// waiting.
func (s *Service) step(ctx context.Context, ep *endpoint) (sent bool, err error) {
	b, err := s.nextBatch(ctx, ep)
	if err != nil {
		return false, fmt.Errorf("reading the journal: %w", err)
	}
	if len(b.entries) == 0 {
		if b.after != ep.cursor() { // only a daily list was read
			s.advance(ep, b)
		}
		return false, nil
	}
	if err := s.post(ctx, ep, b); err != nil {
		if errors.Is(err, errRefused) {
			return s.bisectRejected(ctx, ep, b, err)
		}
		return false, err
	}
	ep.batchSize = min(maxEntries, ep.batchSize*2)
	s.advance(ep, b)
	return true, nil
}

// advance moves ep's cursor past b and saves it.
func (s *Service) advance(ep *endpoint, b batch) {
	ep.recordSent(b)
	if err := s.saveCursor(ep.Name, b.after); err != nil {
		s.log.Warn("cannot save the progress of an endpoint; after a restart, it gets some entries again", "endpoint", ep.Name, "err", err)
	}
}

// Stats holds the delivery statistics of one endpoint.
type Stats struct {
	Name string
	// Behind is the number of undelivered entries, and Oldest is the time of the first of them.
	Behind uint64
	Oldest time.Time
	// Delivered, Refused and Failures count delivered entries, entries that the endpoint rejected, and failed attempts
	// since startup.
	Delivered, Refused, Failures int64
	// LastStatus is the HTTP status of the last attempt, or 0 if there was no response. LastError is empty after a
	// success.
	LastStatus int
	LastError  string
	Disabled   bool
}

// Stats returns the statistics of all endpoints.
func (s *Service) Stats() []Stats {
	var all []Stats
	for _, ep := range s.endpoints {
		st, at := ep.stats()
		number, size := s.cfg.Journal.Number(), s.cfg.Journal.Size()
		if at.Journal != number {
			at = cursor{Journal: number}
		}
		if number != 0 && at.firstUnsent() < size {
			st.Behind = size - at.firstUnsent()
			err := s.cfg.Journal.Read(context.Background(), at.firstUnsent(), func(_ uint64, e runs.Event) error {
				if daylist.Has(&e) {
					st.Behind -= min(st.Behind, 1)
					return nil
				}
				st.Oldest = e.At
				return errStopIteration
			})
			if err != nil && !errors.Is(err, errStopIteration) {
				s.log.Debug("cannot read the journal", "err", err)
			}
		}
		all = append(all, st)
	}
	return all
}
