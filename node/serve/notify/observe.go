package notify

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"net"
	"strings"

	"github.com/dockchains/dockchain/node/query/views"
)

// Observe records an event of the local registry. For a push, mount or delete, it returns once the event is durable.
// If the write fails, as on a full disk, the event is buffered for a retry. Pulls are always buffered
// (pull_buffer.go), so Observe returns immediately.
func (s *Service) Observe(_ context.Context, r views.RegistryEvent) {
	it := item{event: s.event(r), own: true, received: s.cfg.Now()}
	s.counts.own.Add(1)
	if err := it.event.check(); err != nil {
		raw, _ := json.Marshal(it.event) // cannot fail for plain strings and numbers
		if err := s.commit(&job{odds: []Odd{odd(raw, err)}}); err != nil {
			s.counts.failed.Add(1)
		}
		return
	}
	if r.Action != views.ActionPull {
		err := s.commit(&job{items: []item{it}})
		if err == nil {
			return
		}
		s.counts.failed.Add(1)
		s.log.Warn("cannot count an event yet", "action", r.Action, "err", err)
		it.tried = true
	}
	s.queue(it)
}

// event converts a local registry event to the notification format.
func (s *Service) event(r views.RegistryEvent) Event {
	e := Event{
		ID: newID(), Timestamp: r.Time, Action: r.Action,
		Request: Request{ID: r.RequestID, Addr: r.Addr, Host: r.Host, Method: r.Method, UserAgent: r.UserAgent},
		Actor:   Actor{r.Actor},
		Source:  Source{Addr: s.cfg.Addr, InstanceID: s.instance},
		Target:  Target{Repository: r.Repository, Digest: r.Digest.String(), Tag: r.Tag},
	}
	if e.Timestamp.IsZero() {
		e.Timestamp = s.cfg.Now()
	}
	if r.Action == views.ActionDelete {
		return e
	}
	t := &e.Target
	t.MediaType, t.Size, t.Length, t.FromRepository = r.MediaType, r.Size, r.Size, r.FromRepository
	if len(r.References) <= maxReferences {
		for _, d := range r.References {
			t.References = append(t.References, Reference{MediaType: d.MediaType, Digest: d.Digest.String(), Size: d.Size})
		}
	}
	if t.URL = r.URL; t.URL == "" && r.Host != "" && t.Digest != "" {
		what := "manifests"
		if t.kind() == kindBlob {
			what = "blobs"
		}
		t.URL = strings.Join([]string{"http:/", r.Host, "v2", r.Repository, what, t.Digest}, "/")
	}
	return e
}

// newID is a random UUID (RFC 9562, version 4).
func newID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // does not fail
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	const hexes = "0123456789abcdef"
	out := make([]byte, 0, 36)
	for i, c := range b {
		if i == 4 || i == 6 || i == 8 || i == 10 {
			out = append(out, '-')
		}
		out = append(out, hexes[c>>4], hexes[c&15])
	}
	return string(out)
}

// SetAddr sets the local registry's address for outgoing events. Call it after binding the listener and before Run.
func (s *Service) SetAddr(addr net.Addr) { s.cfg.Addr = addr.String() }
