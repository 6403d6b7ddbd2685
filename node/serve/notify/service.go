package notify

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/dockchains/dockchain/internal/kv"
)

// Service receives registry events, maintains statistics, and delivers webhooks. It is safe for concurrent use.
type Service struct {
	cfg       Config
	log       *slog.Logger
	bucket    kv.Bucket
	endpoints []*endpoint
	instance  string // random Source.InstanceID of local events, new on each start
	bodies    *semaphore.Weighted
	commits   *kv.GroupCommitter[*job]

	mu    sync.Mutex
	pulls pullBuffer

	counts counts
}

// counts holds the event counters since startup.
type counts struct {
	received, duplicates, odd, own, dropped, failed atomic.Int64
}

// New returns a Service that stores its records in bucket. Nothing is sent before Run.
func New(cfg Config, bucket kv.Bucket, log *slog.Logger) (*Service, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("notifications: %w", err)
	}
	s := &Service{
		cfg: cfg.withDefaults(), log: log.With("component", "notify"), bucket: bucket, instance: rand.Text(),
		bodies: semaphore.NewWeighted(8 * MaxBody),
	}
	s.commits = kv.NewGroupCommitter(maxGroup, s.write)
	s.pulls = newPullBuffer(s.cfg)
	for _, e := range cfg.Endpoints {
		ep, err := newEndpoint(cfg.Sockets, e.withDefaults())
		if err != nil {
			return nil, fmt.Errorf("notifications: endpoint %q: %w", e.Name, err)
		}
		s.endpoints = append(s.endpoints, ep)
	}
	return s, nil
}

// Run flushes buffered pulls and delivers events to the endpoints until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	if err := s.dropOutboxes(); err != nil {
		s.log.Warn("cannot remove the outboxes of former endpoints", "err", err)
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		s.runPullWriter(ctx)
		return nil
	})
	for _, ep := range s.endpoints {
		if !ep.Disabled {
			g.Go(func() error {
				s.deliver(ctx, ep)
				return nil
			})
		}
	}
	return g.Wait()
}

// Close writes the pulls that were observed after Run ended. A full disk loses them, but is no error.
func (s *Service) Close() error {
	err := s.flushPulls()
	if errors.Is(err, syscall.ENOSPC) {
		s.log.Warn("cannot count the last pulls", "err", err)
		return nil
	}
	return err
}

// Stats holds the event counters since startup and the state of each endpoint.
type Stats struct {
	Received   int64 // events received from other registries
	Duplicates int64 // events ignored as duplicates
	Odd        int64 // events quarantined
	Own        int64 // events of the local registry
	Dropped    int64 // local events dropped because the buffer was full
	Failed     int64 // events that could not be written
	Endpoints  []EndpointStats
}

// EndpointStats holds the delivery statistics of one endpoint.
type EndpointStats struct {
	Name       string
	Pending    int64 // queued events
	Delivered  int64
	Failures   int64 // attempts that failed
	Dropped    int64 // events dropped because the outbox was full
	Dead       int64 // events that became dead letters
	LastStatus int   // HTTP status of the last attempt; 0 if there was no response
	LastError  string
}

// Stats returns a snapshot of the service's counters.
func (s *Service) Stats() Stats {
	c := &s.counts
	st := Stats{
		Received: c.received.Load(), Duplicates: c.duplicates.Load(), Odd: c.odd.Load(),
		Own: c.own.Load(), Dropped: c.dropped.Load(), Failed: c.failed.Load(),
	}
	for _, ep := range s.endpoints {
		st.Endpoints = append(st.Endpoints, s.endpointStats(ep))
	}
	return st
}
