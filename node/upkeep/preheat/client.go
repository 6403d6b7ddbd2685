package preheat

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// pollInterval is the pause between two polls of a member's progress. In a large site, it is
	// pollIntervalPerMember for each member.
	pollInterval, pollIntervalPerMember = 500 * time.Millisecond, 5 * time.Millisecond
	// maxPolledImages limits the unfinished images that a member has been asked for.
	maxPolledImages = 16
	// stopTimeout limits the requests that stop a member's fetches.
	stopTimeout = 2 * time.Second
	// memberIdleTimeout is how long a node that was asked to prefetch an image may fail to respond before its prefetch
	// counts as failed.
	memberIdleTimeout = 15 * time.Second
	// maxImages limits how many images one Request may ask nodes to prefetch.
	maxImages = 100
)

// Preheat asks nodes of this node's site to fetch images, and waits until each has succeeded or failed.
func (h *Preheater) Preheat(
	ctx context.Context, req api.PreheatRequest, report func(api.Progress),
) ([]api.Preheated, error) {
	if len(req.Images) == 0 || len(req.Images) > maxImages {
		return nil, fmt.Errorf("%w: name 1 to %d images", api.ErrBadRequest, maxImages)
	}
	if req.Site == (len(req.Members) > 0) {
		return nil, fmt.Errorf("%w: choose all members of the site, or name some of them", api.ErrBadRequest)
	}
	all, err := h.deps.Site.SiteMembers(ctx)
	if err != nil {
		return nil, err
	}
	all = h.withoutLeft(all, req.Members)
	chosen, err := chooseMembers(all, req.Members)
	if err != nil {
		return nil, err
	}
	named := map[string]int{}
	for _, m := range all {
		named[m.Name]++
	}
	out := make([]api.Preheated, 0, len(chosen)*len(req.Images))
	for _, image := range req.Images {
		for _, m := range chosen {
			p := api.Preheated{SiteMember: m.SiteMember, Image: image}
			if named[p.Name] > 1 && p.Name != "" {
				p.Name += "/" + p.Peer[max(0, len(p.Peer)-6):]
			}
			out = append(out, p)
		}
	}
	interval := max(pollInterval, time.Duration(len(chosen))*pollIntervalPerMember)
	q := query{ID: rand.Text(), Platform: req.Platform, Load: req.Load}
	var wg sync.WaitGroup
	for first, m := range chosen {
		job := memberPreheat{preheater: h, member: m.SiteMember, query: q, namesImages: len(req.Images) > 1, report: report}
		for i := first; i < len(out); i += len(chosen) {
			job.pending = append(job.pending, &out[i])
		}
		wg.Go(func() { job.run(ctx, interval) })
	}
	wg.Wait()
	return out, context.Cause(ctx)
}

// withoutLeft removes the members that have left the site from all. It keeps those that one of names can only mean,
// so that the user learns that they do not answer.
func (h *Preheater) withoutLeft(all []api.MemberStatus, names []string) []api.MemberStatus {
	kept := slices.DeleteFunc(slices.Clone(all), func(m api.MemberStatus) bool {
		id, err := peer.Decode(m.Peer)
		return err == nil && h.deps.Site.HasLeft(id)
	})
	for _, name := range names {
		if len(membersCalled(kept, name)) == 0 {
			kept = append(kept, membersCalled(all, name)...)
		}
	}
	return kept
}

// membersCalled returns the members with this machine name or peer ID.
func membersCalled(all []api.MemberStatus, name string) []api.MemberStatus {
	name = typed.Word(name)
	return slices.DeleteFunc(slices.Clone(all), func(m api.MemberStatus) bool {
		return !strings.EqualFold(m.Name, name) && m.Peer != name
	})
}

// chooseMembers returns the nodes in all whose machine name or peer ID is in names. It returns all nodes if names is
// empty.
func chooseMembers(all []api.MemberStatus, names []string) (chosen []api.MemberStatus, err error) {
	if len(names) == 0 {
		return all, nil
	}
	for _, name := range names {
		found := membersCalled(all, name)
		switch {
		case len(found) == 0:
			return nil, fmt.Errorf("%w: no member of the site is called %q; dockchain status --site lists them",
				api.ErrBadRequest, name)
		case len(found) > 1:
			return nil, fmt.Errorf("%w: %d members are called %q; "+
				"use the peer ID of one, which dockchain status --site shows", api.ErrBadRequest, len(found), name)
		case !slices.ContainsFunc(chosen, func(m api.MemberStatus) bool { return m.Peer == found[0].Peer }):
			chosen = append(chosen, found[0])
		}
	}
	return chosen, nil
}

// A memberPreheat is one member's part of a preheat. It has one request open at a time, so that a hung member does not
// block the others on its route.
type memberPreheat struct {
	preheater   *Preheater
	member      api.SiteMember
	query       query // without an image
	namesImages bool  // progress reports include the image
	report      func(api.Progress)

	pending []*api.Preheated // the results that have no state yet
	heard   time.Time
}

// run polls the member until all results have a state.
func (m *memberPreheat) run(ctx context.Context, interval time.Duration) {
	for m.heard = time.Now(); ; retry.Sleep(ctx, interval) {
		err := m.poll(ctx)
		switch {
		case len(m.pending) == 0:
			return
		case ctx.Err() != nil:
			m.stop(ctx)
			return
		case err != nil && time.Since(m.heard) > memberIdleTimeout:
			why := "it does not answer, or its program is too old for this"
			if m.member.Reason == site.ReasonUnreached {
				why = "no member can forward the request to it"
			}
			m.fail("not_found", why)
			return
		case err != nil:
			m.preheater.log.Debug("cannot poll a member's preheat progress", "peer", m.member.Peer, "err", err)
		}
	}
}

// poll starts or polls the first pending images, up to the first error.
func (m *memberPreheat) poll(ctx context.Context) error {
	for i := 0; i < min(len(m.pending), maxPolledImages) && ctx.Err() == nil; {
		p, q := m.pending[i], m.query
		q.Image = p.Image
		a, err := m.preheater.query(ctx, p.Peer, q)
		if err != nil {
			return err
		}
		m.heard = time.Now()
		item := cmp.Or(p.Name, p.Peer)
		if m.namesImages {
			item += " " + p.Image
		}
		m.report(api.Progress{Step: "fetch", Item: item, Done: a.Done, Total: a.Total})
		if a.State != stateDone && a.State != stateFailed {
			i++
			continue
		}
		p.State, p.Digest, p.Size, p.Seconds, p.Code, p.Why = a.State, a.Digest, a.Total, a.Took, a.Code, a.Why
		p.Old = a.Old
		p.Reason = "" // it may have missed only the first fan-out
		m.pending = slices.Delete(m.pending, i, i+1)
	}
	return nil
}

func (m *memberPreheat) stop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	for _, p := range m.pending[:min(len(m.pending), maxPolledImages)] {
		q := m.query
		q.Image, q.Stop = p.Image, true
		_, _ = m.preheater.query(ctx, p.Peer, q) // best effort: an unpolled fetch times out
	}
	m.fail("", "stopped")
}

func (m *memberPreheat) fail(code, why string) {
	for _, p := range m.pending {
		p.State, p.Code, p.Why = stateFailed, code, why
	}
}

// query sends the prefetch request q to the node identified by member, or handles it locally if that is this node.
func (h *Preheater) query(ctx context.Context, member string, q query) (response, error) {
	if member == h.deps.Net.ID().String() {
		return h.startOrPoll(member, q), nil
	}
	id, err := peer.Decode(member)
	if err != nil {
		return response{}, err
	}
	b, err := h.deps.Site.QueryMember(ctx, id, peers.OpPreheat, peers.Encode(q))
	if err != nil {
		return response{}, err
	}
	return decodeResponse(b)
}
