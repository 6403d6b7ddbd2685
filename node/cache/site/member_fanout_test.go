package site

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// newNamedSite returns the members of a simulated site. Each knows the names of its connected members.
func newNamedSite(t *testing.T, seed uint64, n int) (all []*simulatedNode) {
	v := newSimulatedSite(t, seed, n, 1)
	for _, id := range v.ids() {
		m := v.all[id]
		m.site.cfg.Machine = string(id[2:])
		for _, p := range m.site.members.list() {
			m.site.members.directory.setName(p, string(p[2:]))
		}
		all = append(all, m)
	}
	time.Sleep(2 * absentMemberTTL)
	return all
}

func (m *simulatedNode) name() string { return m.site.cfg.Machine }

// crash ends m, and closes its connections.
func (m *simulatedNode) crash() {
	m.kill()
	for _, p := range m.site.members.list() {
		m.v.all[p].site.Disconnected(m.id)
	}
}

func (m *simulatedNode) removeOps(names ...string) {
	m.ops = slices.DeleteFunc(m.ops, func(o peers.Operation) bool { return slices.Contains(names, o.Name) })
}

// wrapOp calls before and after around each request op that m handles.
func (m *simulatedNode) wrapOp(op string, before func(), after func(response []byte)) {
	o := &m.ops[slices.IndexFunc(m.ops, func(o peers.Operation) bool { return o.Name == op })]
	answer := o.Answer
	o.Answer = func(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
		before()
		b, err := answer(ctx, from, req)
		after(b)
		return b, err
	}
}

// wantView checks that m lists total members, and misses those in reasons, by name.
func (m *simulatedNode) wantView(total int, reasons map[string]string) []api.MemberStatus {
	t := m.v.t
	t.Helper()
	list, err := m.site.SiteMembers(t.Context())
	got := map[string]string{}
	for _, s := range list {
		if s.Silent {
			got[s.Name] = s.Reason
		}
	}
	if err != nil || len(list) != total || !maps.Equal(got, reasons) {
		t.Errorf("%d of %d members, %v; missed (-want +got):\n%s", len(list), total, err, cmp.Diff(reasons, got))
	}
	return list
}

// The first view reaches all 200 members or names them, and changes no connection.
func TestFanoutWithFaults(t *testing.T) {
	seeds(t, 2, func(t *testing.T, seed uint64) {
		all := newNamedSite(t, seed, 200)
		want := map[string]string{}
		for i, m := range all {
			switch i % 20 {
			case 1:
				m.crash()
				want[m.name()] = ReasonSilent
			case 2:
				m.site.announceLeave(t.Context())
				m.crash()
				want[m.name()] = ReasonLeft
			case 3:
				m.stop()
				want[m.name()] = ReasonSilent
			case 4:
				m.removeOps(peers.OpView)
				want[m.name()] = ReasonUnsupported
			case 5:
				m.respond(peers.OpView, "nonsense")
				want[m.name()] = ReasonUnsupported
			}
		}
		time.Sleep(10 * time.Minute)
		asker, began := all[0], time.Now()
		connected := asker.site.members.count()
		list := asker.wantView(len(all), want)
		if took := time.Since(began); took > 2*viewTimeout {
			t.Errorf("it took %s", took)
		}
		for i, m := range list {
			isGone := all[i].away.Err() != nil
			if age := time.Since(m.LastContact); age > 11*time.Minute || (age > 9*time.Minute) != isGone {
				t.Errorf("the last contact with %s was %s ago", m.Name, age)
			}
			if i > 0 && asker.site.HasLeft(all[i].id) != isGone {
				t.Errorf("HasLeft(%s) = %t", m.Name, !isGone)
			}
		}
		if got := asker.site.members.count(); got != connected {
			t.Errorf("%d members are connected, before %d", got, connected)
		}
	})
}

// Concurrent views leave request slots for pulls, and repeated ones transfer no roster again.
func TestFanoutCost(t *testing.T) {
	seeds(t, 1, func(t *testing.T, seed uint64) {
		all := newNamedSite(t, seed, 200)
		asker := all[0]
		asker.wantView(len(all), nil)
		for _, m := range all {
			m.wrapOp(peers.OpRoster, func() {}, func(b []byte) {
				if len(b) > 100 {
					t.Errorf("an unchanged roster has %d bytes", len(b))
				}
			})
			var open atomic.Int64
			m.wrapOp(peers.OpForward, func() {
				if n := open.Add(1); n > 16 {
					t.Errorf("a member forwards %d requests at once", n)
				}
			}, func([]byte) { open.Add(-1) })
		}
		asker.v.requests.Store(0)
		const views = 5
		var wg sync.WaitGroup
		for range views {
			wg.Go(func() { asker.wantView(len(all), nil) })
		}
		wg.Wait()
		asker.v.wantRequestsPerNode(views * 4.5)
	})
}

// Views and single requests find another route if a forwarder fails.
func TestFanoutAvoidsBrokenRoutes(t *testing.T) {
	seeds(t, 2, func(t *testing.T, seed uint64) {
		all := newNamedSite(t, seed, 100)
		asker := all[0]
		for _, p := range asker.site.members.list()[:maxRoutes-1] {
			asker.v.all[p].removeOps(peers.OpForward)
		}
		asker.wantView(len(all), nil)
		far := all[1+slices.IndexFunc(all[1:], func(m *simulatedNode) bool { return !asker.site.IsMember(m.id) })]
		asker.v.all[asker.site.members.directory.get(far.id).route[0]].crash()
		req := peers.Encode(viewRequest{Kind: viewStatus})
		if _, err := asker.site.QueryMember(t.Context(), far.id, peers.OpView, req); err != nil {
			t.Error(err)
		}
	})
}

func TestDirectoryAfterRestart(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		key    siteKey
		pause  time.Duration
		missed map[string]string
	}{
		"same site":    {missed: map[string]string{"peer001": ReasonSilent}},
		"other secret": {key: siteKey{dhtKey: [32]byte{1}}},
		"expired":      {pause: absentMemberTTL},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var bucket kv.Mem
				err := newNamedSite(t, 0, 2)[0].site.members.save(&bucket)
				time.Sleep(tt.pause)
				v := newSimulatedSite(t, 0, 1, 1)
				restarted := v.all[v.ids()[0]]
				restarted.site.members.key = tt.key
				if err := errors.Join(err, restarted.site.members.load(&bucket)); err != nil {
					t.Fatal(err)
				}
				restarted.wantView(1+len(tt.missed), tt.missed)
			})
		})
	}
}

// Strangers get no roster, and neither send nor receive forwarded requests.
func TestForwardingIsRestricted(t *testing.T) {
	seeds(t, 1, func(t *testing.T, seed uint64) {
		all := newNamedSite(t, seed, 3)
		s, member, stranger := all[0].site, all[1].id, all[2].id
		s.Disconnected(stranger)
		if _, err := s.handleRoster(t.Context(), stranger, []byte("{}")); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("a stranger asks for the roster: %v", err)
		}
		for name, tt := range map[string]struct {
			from  peer.ID
			route route
			op    string
			err   error
		}{
			"from a stranger": {stranger, route{member}, peers.OpView, api.ErrNotFound},
			"to a stranger":   {member, route{stranger}, peers.OpView, nil},
			"a permit":        {member, route{member}, peers.OpPermit, api.ErrMalformed},
			"nested":          {member, route{member}, peers.OpForward, api.ErrMalformed},
			"no route":        {member, nil, peers.OpView, api.ErrMalformed},
			"long route":      {member, slices.Repeat(route{member}, maxHops), peers.OpView, api.ErrMalformed},
		} {
			req := peers.Encode(routedRequest{Route: tt.route, Op: tt.op, Timeout: time.Second})
			_, err := s.handleForward(t.Context(), tt.from, req)
			if sent := all[0].v.requests.Swap(0); !errors.Is(err, tt.err) || sent > 0 {
				t.Errorf("%s: %d requests, %v", name, sent, err)
			}
		}
	})
}

func TestDropOlderPulls(t *testing.T) {
	t.Parallel()
	at := func(seconds ...int64) (a viewResponse) {
		for _, s := range seconds {
			a.Pulls = append(a.Pulls, api.PullRecord{Started: time.Unix(s, 0)})
		}
		return a
	}
	got := []viewResponse{at(5, 2, 1), at(6, 4, 3)}
	dropOlderPulls(got, 3)
	if diff := cmp.Diff([]viewResponse{at(5), at(6, 4)}, got); diff != "" {
		t.Error(diff)
	}
}

func FuzzFanoutMessages(f *testing.F) {
	const p = peer.ID("\x00\x04peer")
	f.Add(peers.Encode(rosterResponse{Members: []rosterEntry{{Peer: p, Name: "a\x1b", Lost: 1}}}))
	f.Add(peers.Encode(routedRequest{Route: route{p}, Op: peers.OpView, Timeout: 1}))
	f.Add([]byte("a{}"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if body, o := decodeForwardResponse(b); body != nil && o != outcomeAnswered {
			t.Errorf("outcome %c has a response", o)
		}
		if q, err := peers.DecodeMessage[routedRequest](b); err == nil && q.totalTimeout() > fanoutTimeout {
			t.Errorf("%+v is accepted", q)
		}
		a, _ := peers.DecodeMessage[rosterResponse](b)
		directory := newMemberDirectory()
		directory.merge(a.Members, "")
		for _, m := range directory.recent() {
			if m.Name != peers.CleanText(m.Name, MaxHostname) || m.Contact.After(time.Now()) {
				t.Errorf("%+v came through", m)
			}
		}
	})
}
