// Package watch records a Docker Engine's container and image events in a journal.
//
// It sends only GET requests, so it works through a read-only socket proxy: /_ping, /events, /containers/json,
// /containers/ID/json and /images/NAME/json (https://docs.docker.com/reference/api/engine/, Docker 20.10 and later,
// and podman's service). It also asks podman for /images/json.
//
// An Engine event includes all of its container's labels, and a label can override the Engine's own attributes, such
// as the exit code:
//
//	{"Type":"container","Action":"die","Actor":{"ID":"5748…","Attributes":{"exitCode":"0",
//	"image":"box:1","name":"liar"}},"timeNano":1797751797037039156}
//
// The exit code therefore comes from inspecting the container. If the container is already removed, the event is
// trusted only if there was no such label; otherwise the exit code is unknown.
//
// A bounded queue connects two goroutines. The reader never blocks, because a stalled listener slows the Engine for
// all clients. The recorder inspects containers, classifies exits and writes to the journal.
//
// # Gaps
//
// The first start imports the events of the past hour. Docker remembers only 256 events, and none across a restart. If
// some were missed, the watcher records a "gap", and "found" for each container that changed meanwhile. On a full disk
// it warns, holds about 40,000 events in memory, and then records a gap. Without access to the Engine, it warns once
// and retries. Health checks are recorded only when their result changes.
//
// Docker also drops events for a listener that stalls, and does not say so. After a long backlog, the watcher therefore
// reconnects, which either recovers the dropped events or shows the gap.
//
// # Days
//
// The watcher ends each UTC day and lists the running containers (package daylist) before it records anything of the
// next day. If it is connected and idle, it does so shortly after midnight.
//
// The running set is the containers that run according to the journal. A comparison checks it against the Engine's own
// list, at each connection and after each midnight. The journal cannot be amended, so all entries from a midnight on are
// held in memory until that comparison, normally for a second. If the comparison fails, finds a difference, or a gap
// comes first, the days on both sides of that midnight are incomplete. A difference that no gap explains becomes a gap.
//
// # Failed starts and podman
//
// A failed start causes no event with podman, or with Docker's --network container:NAME. The watcher polls such
// containers, and records one failure within a minute, with the time of the latest event. It misses containers that ran
// before or are removed at once, as by docker run --rm. Podman 4.3 does not keep the error.
//
// Podman rarely reports stops, so exit codes 137 and 143 count as unknown unless the watcher saw the kill. Failed
// starts count as unknown too. Podman reports a pull for every new container, so only new images and names are
// recorded.
package watch

import (
	"context"
	"hash/maphash"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Journal stores events. A new watcher reads it to resume where the previous one stopped.
type Journal interface {
	// Append stores events in order. After an error, some leading events may have been stored.
	Append(ctx context.Context, events []runs.Event) error
	// Size returns the index that the next event will get.
	Size() uint64
	// Read calls f for each event in order, starting at index from.
	Read(ctx context.Context, from uint64, f func(n uint64, e runs.Event) error) error
}

// Config configures a Watcher. The zero value watches the Engine that the docker command would use.
type Config struct {
	// Dial locates the Engine and returns a dialer for it. It is called again for each reconnect. Default:
	// engine.FindAny.
	Dial func() (func(context.Context) (net.Conn, error), error)
	// Memory limits the size of queued events, in bytes. Default 16 MiB, about 40,000 events.
	Memory int
	// Patience is the timeout for requests to the Engine. Default 5 s.
	Patience time.Duration
	// Pause is the initial delay before reconnecting. It doubles up to a minute. Default 1 s.
	Pause time.Duration
}

const maxBackoff = time.Minute

func (c Config) withDefaults() Config {
	if c.Dial == nil {
		c.Dial = func() (func(context.Context) (net.Conn, error), error) {
			p, err := engine.FindAny()
			if err != nil {
				return nil, err
			}
			return p.Dialer()
		}
	}
	if c.Memory == 0 {
		c.Memory = 16 << 20
	}
	if c.Patience == 0 {
		c.Patience = 5 * time.Second
	}
	if c.Pause == 0 {
		c.Pause = time.Second
	}
	return c
}

// Watcher watches one Engine.
type Watcher struct {
	cfg       Config
	journal   Journal
	log       *slog.Logger
	seed      maphash.Seed // seed for hashing command lines and exec IDs, whose text is not stored
	queue     *queue
	listening atomic.Bool
	expected  atomic.Int64 // time (Unix ns) of the event that Docker should resend after a reconnect; 0 if none
	stats     struct{ kept, passed, broken, gaps atomic.Int64 }
}

// New returns a Watcher. It does not contact the Engine until Run.
func New(cfg Config, journal Journal, log *slog.Logger) *Watcher {
	cfg = cfg.withDefaults()
	return &Watcher{cfg: cfg, journal: journal, log: log, seed: maphash.MakeSeed(), queue: newQueue(cfg.Memory)}
}

// Run records events until ctx is done. If the Engine is down or denies access, it retries with backoff. Call Run only
// once.
func (w *Watcher) Run(ctx context.Context) {
	k := newRecorder(w)
	last, ok := k.replay(ctx)
	if !ok {
		return
	}
	streamCtx, stopStream := context.WithCancel(context.WithoutCancel(ctx))
	var stream sync.WaitGroup
	stream.Go(func() { (&eventStream{Watcher: w, last: last}).run(streamCtx) })
	k.run(ctx)
	stopStream()
	stream.Wait()
	k.drain(ctx)
}

// Stats holds a Watcher's counters since its creation.
type Stats struct {
	Kept      int64 // events written to the journal
	Passed    int64 // irrelevant events skipped
	Malformed int64 // invalid or oversized events
	Gaps      int64 // periods whose events may have been lost
	Listening bool  // whether the event stream is connected
}

// Stats returns the watcher's current counters.
func (w *Watcher) Stats() Stats {
	s := &w.stats
	return Stats{s.kept.Load(), s.passed.Load(), s.broken.Load(), s.gaps.Load(), w.listening.Load()}
}
