package blobfetch

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync"
)

// This file starts and stops the goroutines of a download. They only wait for the network, and decide nothing.

func newDownload(job Job, policy *Policy) *download {
	d := &download{
		job:      job,
		policy:   policy,
		events:   make(chan event),
		found:    make(chan []Source, 1),
		digester: job.Digest.Algorithm().Digester(),
		hashed:   job.Range.From,
		suspects: map[string]bool{},
		senders: []*source{
			{info: Info{Kind: disk, Trusted: true}, stored: job.Saved.Trusted},
			{info: Info{Kind: disk}, stored: job.Saved.Trusted.Missing(job.Saved.Have...)},
		},
	}
	d.Progress, d.size, d.want, d.window, d.horizon = job.Saved, job.Size, job.Range, job.Window, math.MaxInt64
	d.registry = registry{source: &source{Source: job.Registry, info: job.Registry.Info()}, fewRequests: job.LoginExpires}
	d.search.isElected = !d.isWhole()
	d.holders = map[string]*source{}
	return d
}

// addHolders makes sources of the holders that are named for the first time.
func (d *download) addHolders(all []Urgent) {
	for _, u := range all {
		for _, name := range u.Holders {
			if d.holders[name] == nil {
				s := d.job.Holder(name)
				d.holders[name] = &source{Source: s, info: s.Info()}
			}
		}
	}
}

func (d *download) close() {
	d.stopAll()
	d.closePeers()
	for _, holder := range d.holders {
		holder.Close()
	}
	d.registry.Close()
	d.setQueued(false)
}

// stopAll ends the transfers and the search.
func (d *download) stopAll() {
	d.cancelSearch()
	d.stopIf(func(*transfer) bool { return true })
}

func (d *download) closePeers() {
	for len(d.peers) > 0 {
		d.closePeer(d.peers[0])
	}
}

func (d *download) closePeer(peer *source) {
	d.stopIf(func(t *transfer) bool { return t.source == peer })
	d.peers = slices.DeleteFunc(d.peers, func(other *source) bool { return other == peer })
	peer.Close()
}

func (d *download) setQueued(is bool) {
	if is && d.endQueued == nil {
		d.endQueued = d.job.Queued()
	} else if !is && d.endQueued != nil {
		d.endQueued()
		d.endQueued = nil
	}
}

// find starts a search, whose result arrives at d.found.
func (d *download) find(ctx context.Context, what Search) {
	ctx, d.stopSearch = context.WithCancel(ctx)
	d.search.running, d.search.isExhausted = what, what == LastResort && d.registry.err != nil
	from := d.firstMissing()
	go func() { d.found <- d.job.Find(ctx, what, from) }()
}

func (d *download) cancelSearch() {
	if d.search.running == 0 {
		return
	}
	d.stopSearch()
	for _, s := range <-d.found {
		s.Close()
	}
	d.search.running, d.search.isExhausted = 0, false
}

// bufferSize is the most that a transfer reads at a time. With less, system calls take much of the CPU time.
const bufferSize = 256 << 10

var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

// A worker is the goroutine of a transfer. After each event, it waits for resume.
type worker struct {
	cancel      context.CancelFunc
	reads       chan step
	done        chan struct{}
	held        []byte       // data that has arrived, but is not stored yet
	beforeWrite func() error // nil once it has been called
	buffers     [2]*[bufferSize]byte
}

// An event is a transfer's error, its data, or else its response.
type event struct {
	transfer *transfer
	stream   Stream
	data     []byte
	err      error
}

// resume lets the worker read its next step.
func (w *worker) resume(next step) { w.reads <- next }

func (d *download) start(ctx context.Context, a action) {
	t := &transfer{
		source:  a.source,
		purpose: a.purpose,
		claim:   a.claim,
		stream:  cmp.Or(a.request, a.claim),
		began:   d.now,
		round:   d.registry.round,
		backups: d.registry.backups,
		isExtra: a.isExtra,
		worker:  worker{reads: make(chan step, 1), done: make(chan struct{})},
	}
	if a.purpose == shortRead {
		d.shortReads += a.claim.Len()
	}
	ctx, t.cancel = context.WithCancel(ctx)
	d.transfers = append(d.transfers, t)
	go t.run(ctx, t.stream, d.events)
}

func (t *transfer) run(ctx context.Context, r Range, events chan<- event) {
	defer close(t.done)
	send := func(e event) (next step, ok bool) {
		if e.transfer = t; ctx.Err() != nil {
			return step{}, false
		}
		select {
		case events <- e:
		case <-ctx.Done():
			return step{}, false
		}
		select {
		case next = <-t.reads:
			return next, true
		case <-ctx.Done():
			return step{}, false
		}
	}
	s, err := t.source.Open(ctx, r)
	if err != nil {
		send(event{err: err})
		return
	}
	closeStream := sync.OnceValue(s.Close)
	defer closeStream()
	flush := func(data []byte) { send(event{data: data}) } // the running read stands for the next step
	next, ok := send(event{stream: s})
	for i, left := 0, s.Range.Len(); ok && err == nil; i = 1 - i {
		if t.buffers[i] == nil {
			t.buffers[i] = buffers.Get().(*[bufferSize]byte)
		}
		var from, to int
		from, to, err = next.read(s, t.buffers[i][:], flush)
		if left -= int64(to); left == 0 {
			_ = closeStream() // before ctx ends, so that the connection can be reused
		}
		next, ok = send(event{data: t.buffers[i][from:to]})
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	send(event{err: err})
}

// stop ends t, if it is running, and waits for its worker.
func (d *download) stop(t *transfer) { d.stopIf(func(other *transfer) bool { return other == t }) }

func (d *download) stopIf(match func(*transfer) bool) {
	d.transfers = slices.DeleteFunc(d.transfers, func(t *transfer) bool {
		if !match(t) {
			return false
		}
		t.cancel()
		<-t.done
		t.held = nil
		for _, b := range t.buffers {
			if b != nil {
				buffers.Put(b)
			}
		}
		return true
	})
}
