package forward

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Journal is what is told of, as package journal has it.
type Journal interface {
	// Number names the journal; 0: it has no entries yet.
	Number() uint64
	// Size is the number after that of the last entry.
	Size() uint64
	// Read gives the entries from a number on, in order, without those that are gone.
	Read(ctx context.Context, from uint64, f func(n uint64, e runs.Event) error) error
	// Grown is closed when the journal has grown since the call.
	Grown() <-chan struct{}
}

// Service tells endpoints. Its methods may be called concurrently.
type Service struct {
	cfg       Config
	log       *slog.Logger
	endpoints []*endpoint
}

// New finds the place of each endpoint. Those who are new begin at the end that the journal has
// now. Nothing is sent before Run.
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

// Run tells the endpoints until ctx ends.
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

// step sends one batch, if there is one, and notes that. After sent it goes on at once.
func (s *Service) step(ctx context.Context, ep *endpoint) (sent bool, err error) {
	b, err := s.nextBatch(ctx, ep)
	if err != nil {
		return false, fmt.Errorf("reading the journal: %w", err)
	}
	if len(b.entries) == 0 {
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

// advance notes that an endpoint has got a batch.
func (s *Service) advance(ep *endpoint, b batch) {
	ep.recordSent(b)
	if err := s.saveCursor(ep.Name, b.after); err != nil {
		s.log.Warn("cannot save the progress of an endpoint; after a restart, it gets some entries again", "endpoint", ep.Name, "err", err)
	}
}

// Stats is how an endpoint does.
type Stats struct {
	Name string
	// Behind is how many entries it does not have yet, and Oldest when the first of them
	// happened.
	Behind uint64
	Oldest time.Time
	// Delivered, Refused and Failures are since the start: entries, those of them that the
	// endpoint said it does not keep, and attempts that failed.
	Delivered, Refused, Failures int64
	// LastStatus is that of the last answer; 0: none came. LastError is empty when all is well.
	LastStatus int
	LastError  string
	Disabled   bool
}

// Stats tells of all endpoints.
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
				st.Oldest = e.At
				return errStopIteration
			})
			if err != nil && !errors.Is(err, errStopIteration) {
				s.log.Debug("journal is not read", "err", err)
			}
		}
		all = append(all, st)
	}
	return all
}
