// Package watch follows what a Docker Engine does with containers and images, and hands what is
// worth keeping to a journal.
//
// It asks by GET alone, so that a proxy will do that lets nothing else through to the Engine's
// socket: /_ping, /events, /containers/json, /containers/ID/json and /images/NAME/json
// (https://docs.docker.com/reference/api/engine/, Docker 20.10 and later, and podman's service).
//
// An event of the Engine has all labels of its container, and a label can overwrite what the
// Engine itself says, such as the exit code:
//
//	{"Type":"container","Action":"die","Actor":{"ID":"5748…","Attributes":{"exitCode":"0",
//	"image":"box:1","name":"liar"}},"timeNano":1797751797037039156}
//
// So the truth is an inspection. Where it comes too late, as the container has been removed, the
// event is believed if the container has no such label; otherwise nobody can say how it ended.
//
// Three things happen beside one another, lest one holds up the other: the reading, which never
// waits (an Engine whose listener stalls slows down for all); a queue of bounded size; and the
// keeping, which inspects, tells kinds of ends apart, and waits for the journal.
package watch

import (
	"context"
	"hash/maphash"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/node/engine"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Journal keeps events. It is where a new watcher finds out what an earlier one had kept.
type Journal interface {
	// Append keeps events, in their order. After an error the last ones of them are not there.
	Append(ctx context.Context, events []runs.Event) error
	// Size is the number after that of the last event.
	Size() uint64
	// Read gives the events from a number on, in their order.
	Read(ctx context.Context, from uint64, f func(n uint64, e runs.Event) error) error
}

// Config is how an Engine is watched. The zero value is for the Engine that docker uses here.
type Config struct {
	// Dial finds the Engine, anew for each connection that is lost, and says how to connect to
	// it. Default: engine.FindAny.
	Dial func() (func(context.Context) (net.Conn, error), error)
	// Memory bounds the events that wait to be kept, in bytes. Default 16 MiB, for some 40,000.
	Memory int
	// Patience is how long answers of the Engine are waited for. Default 5 s.
	Patience time.Duration
	// Pause is how long to wait before an Engine that does not answer is asked again, the first
	// time; then twice as long, up to a minute. Default 1 s.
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
	seed      maphash.Seed // of sums of what is not to be kept
	queue     *queue
	listening atomic.Bool
	expected  atomic.Int64 // time of the event that the Engine is to tell again; 0: none, or it has
	stats     struct{ kept, passed, broken, gaps atomic.Int64 }
}

// New makes a watcher. Nothing is asked before Run.
func New(cfg Config, journal Journal, log *slog.Logger) *Watcher {
	cfg = cfg.withDefaults()
	return &Watcher{cfg: cfg, journal: journal, log: log, seed: maphash.MakeSeed(), queue: newQueue(cfg.Memory)}
}

// Run watches until ctx ends. An Engine that is not there, or lets nobody in, is asked again now
// and then. Run can be called once.
func (w *Watcher) Run(ctx context.Context) {
	k := newRecorder(w)
	last, ok := k.replay(ctx)
	if !ok {
		return
	}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(func() { (&eventStream{Watcher: w, last: last}).run(ctx) })
	k.run(ctx)
}

// Stats are numbers since the watcher was made.
type Stats struct {
	Kept      int64 // events in the journal
	Passed    int64 // of no interest
	Malformed int64 // not understood, or too long
	Gaps      int64 // times of which nothing is known
	Listening bool  // whether an Engine is listened to now
}

// Stats tells how the watching goes.
func (w *Watcher) Stats() Stats {
	s := &w.stats
	return Stats{s.kept.Load(), s.passed.Load(), s.broken.Load(), s.gaps.Load(), w.listening.Load()}
}
