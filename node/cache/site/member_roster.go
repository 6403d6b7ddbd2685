package site

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// maxRosterLost limits the disconnected members in a roster, to the most recent.
	maxRosterLost = 128
	// maxRoster limits all entries of a roster.
	maxRoster = maxAskedMembers + maxRosterLost
)

// rosterRequest asks a member for its roster, unless that still has the given version.
type rosterRequest struct {
	Version uint64 `json:"version,omitempty"`
}

func (rosterRequest) Validate() error { return nil }

// rosterResponse has only what its sender saw itself, so that no outdated entry circulates. Durations are in
// nanoseconds.
type rosterResponse struct {
	Name    string        `json:"name,omitempty"`
	Uptime  time.Duration `json:"uptime"`
	Version uint64        `json:"version"`
	Members []rosterEntry `json:"members,omitempty"` // omitted if the request has the same version
}

type rosterEntry struct {
	Peer    peer.ID       `json:"peer"`
	Name    string        `json:"name,omitempty"`
	Lost    time.Duration `json:"lost,omitempty"` // the time since it disconnected; 0 while it is connected
	Leaving bool          `json:"leaving,omitempty"`
}

func (a rosterResponse) Validate() error {
	isInvalid := func(e rosterEntry) bool { return e.Peer == "" || len(e.Peer) > 64 || e.Lost < 0 }
	if a.Uptime < 0 || len(a.Members) > maxRoster || slices.ContainsFunc(a.Members, isInvalid) {
		return errPeerList
	}
	return nil
}

// A roster is what this node remembers of another member's connections.
type roster struct {
	version   uint64
	connected []peer.ID
}

// roster returns this node's roster and its version.
func (m *memberSet) roster() (all []rosterEntry, version uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	recent, now := m.directory.recent(), time.Now()
	for p, was := range m.known.All() {
		e := rosterEntry{Peer: p, Name: m.directory.get(p).Name, Leaving: was.leaving}
		if !m.connected[p] {
			e.Lost = max(now.Sub(was.left), 1)
			if _, ok := recent[p]; !ok || e.Lost > absentMemberTTL {
				continue
			}
		}
		hash := fnv.New64a()
		fmt.Fprintln(hash, string(p), e.Name, e.Leaving, was.left.Unix())
		all, version = append(all, e), version+hash.Sum64()
	}
	slices.SortFunc(all, func(a, b rosterEntry) int { return cmp.Compare(a.Lost, b.Lost) })
	return all[:min(len(all), len(m.connected)+maxRosterLost, maxRoster)], version
}

// handleRoster responds to a member with this node's roster.
func (s *Site) handleRoster(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := peers.DecodeMessage[rosterRequest](req)
	if err != nil {
		return nil, err
	}
	if !s.HasSecret() || !s.IsMember(from) {
		return nil, api.ErrNotFound
	}
	a := rosterResponse{Name: s.LocalMember().Name, Uptime: time.Since(s.began)}
	if a.Members, a.Version = s.members.roster(); a.Version == q.Version {
		a.Members = nil
	}
	return peers.Encode(a), nil
}

// fetchRoster returns the current roster of the member at the end of r, and updates the directory with it.
func (s *Site) fetchRoster(ctx context.Context, r route) (roster, routeOutcome) {
	p, directory := r.recipient(), s.members.directory
	known := directory.get(p).roster
	body := peers.Encode(rosterRequest{known.version})
	b, o := s.sendRouted(ctx, routedRequest{Route: r, Op: peers.OpRoster, Body: body, Timeout: viewTimeout})
	if o == outcomeSilent || o == outcomeNoRoute {
		return roster{}, o
	}
	now := time.Now()
	a, err := peers.DecodeMessage[rosterResponse](b)
	if err == nil && a.Version != known.version {
		known = roster{version: a.Version, connected: directory.merge(a.Members, s.deps.Net.ID())}
	}
	directory.setName(p, a.Name)
	directory.noteContact(p, now, false)
	directory.update(p, func(m *memberRecord) {
		m.roster, m.route = known, r
		if started := now.Add(-a.Uptime); started.Before(m.Joined) {
			m.Joined = started
		}
	})
	return known, outcomeAnswered
}
