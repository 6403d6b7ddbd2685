package site

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// MaxZoneResponse is the maximum size, in bytes, of the response in which a member names its zone.
	MaxZoneResponse = 1 << 10
	// maxZone is the maximum length of a zone's name, in bytes.
	maxZone = 64
	// zonePollInterval is how often the node reads the file with its zone.
	zonePollInterval = time.Second
	// zoneTimeout limits one exchange of zones with a member.
	zoneTimeout = 2 * time.Second
)

// zoneMessage is both the request and the response in which two members exchange their zones. Unknown fields are
// ignored, for compatibility between versions.
type zoneMessage struct {
	Zone string `json:"zone"` // "" for none
}

func decodeZoneMessage(b []byte) (m zoneMessage, err error) {
	if err = json.Unmarshal(b, &m); err == nil {
		err = CheckZone(m.Zone)
	}
	if err != nil {
		return zoneMessage{}, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	return m, nil
}

// CheckZone returns an error unless name is a valid zone. It rejects slashes, to catch relative paths.
func CheckZone(name string) error {
	if name != peers.CleanText(name, maxZone) || strings.Contains(name, "/") {
		return fmt.Errorf("%.80q is not a zone: use up to %d printable characters, without a slash", name, maxZone)
	}
	return nil
}

// loadZone returns the zone that Config.Zone names, or "" if its file does not exist.
func loadZone(setting string) (string, error) {
	if !filepath.IsAbs(setting) {
		return setting, nil
	}
	text, err := typed.ReadFile(setting, MaxZoneResponse)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	name := strings.TrimSpace(string(text))
	if err := CheckZone(name); err != nil {
		return "", fmt.Errorf("reading %s: %w", setting, err)
	}
	return name, nil
}

// A zoneTable holds the zones of this node and of connected members. It is safe for concurrent use.
type zoneTable struct {
	joined chan struct{} // signalled when a member is added

	mu      sync.Mutex
	own     string
	members map[peer.ID]*memberZone
}

type memberZone struct {
	zone     string    // the member's zone; "" if it has none
	sent     string    // the zone of this node that the member last acknowledged
	failures int       // failed exchanges in a row
	retryAt  time.Time // when the next exchange may start
}

func newZoneTable() *zoneTable {
	return &zoneTable{joined: make(chan struct{}, 1), members: map[peer.ID]*memberZone{}}
}

// add schedules an exchange with p after a handshake. It does so even if p is known, because p may have restarted.
func (t *zoneTable) add(p peer.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	fresh := &memberZone{}
	if old := t.members[p]; old != nil {
		fresh.zone = old.zone
	}
	t.members[p] = fresh
	select {
	case t.joined <- struct{}{}:
	default: // already signalled
	}
}

func (t *zoneTable) remove(p peer.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.members, p)
}

// update calls f with the entry of p, and reports whether p has one.
func (t *zoneTable) update(p peer.ID, f func(*memberZone)) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	m, ok := t.members[p]
	if ok {
		f(m)
	}
	return ok
}

// of returns the zone of p, or "".
func (t *zoneTable) of(p peer.ID) (zone string) {
	t.update(p, func(m *memberZone) { zone = m.zone })
	return zone
}

// local returns this node's zone, or "".
func (t *zoneTable) local() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.own
}

// setLocal sets this node's zone, and returns the members to send it to now.
func (t *zoneTable) setLocal(zone string, now time.Time) (due []peer.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.own = zone
	for p, m := range t.members {
		if m.sent != zone && !now.Before(m.retryAt) {
			due = append(due, p)
		}
	}
	return due
}

// isRemote reports whether this node has a zone, and p is not known to be in it.
func (t *zoneTable) isRemote(p peer.ID) bool {
	own := t.local()
	return own != "" && t.of(p) != own
}

// runZones keeps this node's zone current and exchanges it with all members, until ctx ends.
func (s *Site) runZones(ctx context.Context) {
	tick := time.NewTicker(zonePollInterval)
	defer tick.Stop()
	for warned := false; ; {
		zone, err := loadZone(s.cfg.Zone)
		if err != nil && !warned {
			s.log.Warn("cannot read this machine's zone", "err", err)
		}
		warned = err != nil
		var wg sync.WaitGroup
		for _, p := range s.members.zones.setLocal(zone, time.Now()) {
			wg.Go(func() { s.exchangeZones(ctx, p, zone) })
		}
		wg.Wait()
		select {
		case <-tick.C:
		case <-s.members.zones.joined:
		case <-ctx.Done():
			return
		}
	}
}

// exchangeZones sends this node's zone to member p, and records the zone of p. Failures are retried with a backoff.
func (s *Site) exchangeZones(ctx context.Context, p peer.ID, zone string) {
	ctx, cancel := context.WithTimeout(ctx, zoneTimeout)
	defer cancel()
	var theirs zoneMessage
	b, err := s.askConnected(ctx, p, peers.OpZone, peers.Encode(zoneMessage{Zone: zone}))
	if err == nil {
		theirs, err = decodeZoneMessage(b)
	}
	s.members.zones.update(p, func(m *memberZone) {
		if err != nil {
			m.retryAt = time.Now().Add(retry.Backoff{Min: zonePollInterval, Max: maxPeerBackoff}.Delay(m.failures))
			m.failures++
			return
		}
		m.sent, m.failures = zone, 0
		if m.zone == "" { // p announces its changes, and such a request may have overtaken this response
			m.zone = theirs.Zone
		}
	})
}

// HandleZone records a member's zone, and responds with the zone of this node. Other peers learn nothing.
func (s *Site) HandleZone(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	theirs, err := decodeZoneMessage(req)
	if err != nil {
		return nil, err
	}
	if !s.members.zones.update(from, func(m *memberZone) { m.zone = theirs.Zone }) {
		return nil, api.ErrNotFound
	}
	return peers.Encode(zoneMessage{Zone: s.members.zones.local()}), nil
}
