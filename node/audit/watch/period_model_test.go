package watch

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/reputation/runs"
)

var periodSeeds = flag.Int("period-seeds", 2, "number of seeds for the model of the journal's periods")

// For random periods, lists and proofs name every container that ran, and every gap.
func TestPeriodsAgreeWithModel(t *testing.T) {
	t.Parallel()
	forPeriodSeeds(t, func(*testing.T, []periodCase) {})
}

// forPeriodSeeds simulates three weeks for each seed, checks random periods, and passes them to more.
func forPeriodSeeds(t *testing.T, more func(*testing.T, []periodCase)) {
	for seed := range uint64(*periodSeeds) {
		t.Run(fmt.Sprint(seed+1), func(t *testing.T) {
			var cases []periodCase
			synctest.Test(t, func(t *testing.T) {
				m := newMachine(t, seed+1)
				m.simulate(21 * daylist.Day)
				m.copySealed()
				for range 30 {
					cases = append(cases, m.checkPeriod(m.randomPeriod()))
				}
			})
			more(t, cases)
		})
	}
}

// interval is one run of a container. to is zero while it lasts.
type interval struct {
	id       string
	from, to time.Time
}

// machine is a mock Engine with a real watcher and journal, and the model of what they should report.
type machine struct {
	t       *testing.T
	random  *rand.Rand
	engine  *mock
	conns   pipeListener
	cfg     journal.Config
	author  *ledger.Proved
	journal *journal.Journal
	sealed  *journal.Copy // the keeper has the keys of all days
	stop    func()        // nil while the node is off

	began time.Time
	ran   []*interval
	// restarting is a container that has ended and waits for its restart policy. Docker lists it meanwhile.
	restarting string

	read  int         // how many events the Engine had sent when the node stopped
	lost  []time.Time // the events that the Engine forgot before the node read them
	found []time.Time // when the node started, and so saw what was running
	risky []interval  // from the midnight before each outage to its end
}

type pipeListener chan net.Conn

func (l pipeListener) Addr() net.Addr { return &net.UnixAddr{} }
func (l pipeListener) Close() error   { close(l); return nil }
func (l pipeListener) Accept() (net.Conn, error) {
	if c, ok := <-l; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l pipeListener) dial() (func(context.Context) (net.Conn, error), error) {
	return func(context.Context) (net.Conn, error) {
		client, server := net.Pipe()
		l <- server
		return client, nil
	}, nil
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newMachine(t *testing.T, seed uint64) *machine {
	l := ledger.New(ledger.NewMem(), "test")
	id := ledgertest.Author(t, l, ledgertest.Key(1))
	m := &machine{
		t:      t,
		random: rand.New(rand.NewPCG(seed, 0)),
		engine: &mock{memory: 8, more: make(chan struct{}), hung: make(chan struct{}), list: "[]"},
		conns:  make(pipeListener),
		author: must(l.Prove(t.Context(), id, 0)),
		cfg: journal.Config{
			Dir:     t.TempDir(),
			Origin:  ledger.Origin("test", id),
			Notes:   &kv.Mem{},
			Limits:  journal.Limits{Keep: time.Duration(seed%2) * 6 * daylist.Day},
			MaySign: func() error { return nil },
			Signer:  func() (ledger.Key, error) { return ledgertest.Key(1), nil },
			Log:     slog.New(slog.DiscardHandler),
		},
	}
	m.engine.containers = map[string]string{"service": `{"Config":{"Healthcheck":{"Test":["CMD","true"]}},"State":{"Running":true}}`}
	server := &http.Server{Handler: m.engine}
	go func() { _ = server.Serve(m.conns) }()
	t.Cleanup(func() { _ = server.Close() })
	return m
}

func (m *machine) duration(limit time.Duration) time.Duration {
	return time.Duration(m.random.Int64N(int64(limit)))
}

func (m *machine) simulate(length time.Duration) {
	m.began = time.Now()
	m.ran = []*interval{{id: "service", from: m.began.Add(-daylist.Day)}}
	m.updateList()
	m.probe()
	m.commit()
	m.startNode()
	for time.Since(m.began) < length {
		time.Sleep(time.Second + m.duration(90*time.Minute))
		switch n := m.random.IntN(200); {
		case n < 1:
			time.Sleep(m.duration(3 * daylist.Day))
		case n < 3:
			m.restartEngine()
		case n < 6 && m.stop != nil:
			m.stop()
		case n < 20 && m.stop == nil:
			m.startNode()
		case n < 24:
			m.probe()
		case n < 26:
			m.commit()
		case n < 28:
			m.crashLoop()
		default:
			m.toggle(fmt.Sprint("job-", m.random.IntN(1+m.random.IntN(24))))
		}
	}
	if m.stop == nil {
		m.startNode()
	}
}

func (m *machine) startNode() {
	for _, line := range m.engine.events[m.read:max(m.read, m.engine.first)] {
		m.lost = append(m.lost, time.Unix(0, atOf(line)))
	}
	m.found = append(m.found, time.Now())
	j := must(journal.Open(m.cfg))
	m.t.Cleanup(func() { _ = j.Close() })
	_, stop := startWith(m.t, Config{Dial: m.conns.dial}, j)
	m.journal, m.stop = j, func() {
		stop()
		m.check(j.Close())
		m.stop, m.read = nil, len(m.engine.events)
		m.beginOutage()
	}
	m.endOutage()
}

func (m *machine) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) beginOutage() {
	m.risky = append(m.risky, interval{from: time.Now().Add(-3 * dayDelay).Truncate(daylist.Day)})
}

func (m *machine) endOutage() {
	time.Sleep(2 * maxBackoff)
	if n := len(m.risky); n > 0 {
		m.risky[n-1].to = time.Now()
	}
}

// restartEngine makes the Engine forget its events. Some containers end without one.
func (m *machine) restartEngine() {
	for _, r := range m.ran[1:] {
		if r.to.IsZero() && m.random.IntN(3) == 0 {
			r.to, m.lost = time.Now(), append(m.lost, time.Now())
		}
	}
	m.updateList()
	m.engine.mu.Lock()
	m.engine.first = len(m.engine.events)
	m.engine.mu.Unlock()
	m.engine.hangUp()
	if m.stop != nil {
		m.beginOutage()
		m.endOutage()
	}
}

// toggle starts or ends a container.
func (m *machine) toggle(id string) {
	action := runs.Start
	if i := slices.IndexFunc(m.ran, func(r *interval) bool { return r.id == id && r.to.IsZero() }); i >= 0 {
		m.ran[i].to, action = time.Now(), runs.Die
	} else {
		m.ran = append(m.ran, &interval{id: id, from: time.Now()})
	}
	m.updateList()
	m.engine.say(event(time.Now(), id, action, nil))
	synctest.Wait()
}

// probe runs the service's health check, which causes events but no entry.
func (m *machine) probe() { m.emit("service", "exec_start: true ", "exec_die") }

// commit makes an image of the service, which Docker pauses for that.
func (m *machine) commit() { m.emit("service", runs.Pause, "commit", runs.Unpause) }

func (m *machine) emit(id string, actions ...string) {
	for _, action := range actions {
		m.engine.say(event(time.Now(), id, action, nil))
		time.Sleep(5 * time.Millisecond)
	}
}

// crashLoop runs a container twice, as its restart policy does. In between, it is listed as restarting.
func (m *machine) crashLoop() {
	for range 2 {
		m.restarting = ""
		m.toggle("loop")
		time.Sleep(time.Second)
		m.restarting = "loop"
		m.toggle("loop")
		time.Sleep(time.Minute)
	}
	m.restarting = ""
	m.updateList()
}

func (m *machine) updateList() {
	var list []string
	for _, r := range m.ran {
		if r.to.IsZero() {
			list = append(list, fmt.Sprintf(`{"Id":%q,"Names":["/c-%[1]s"],"Image":"box:1","State":"running"}`, r.id))
		}
	}
	if m.restarting != "" {
		list = append(list, fmt.Sprintf(`{"Id":%q,"Names":["/c-%[1]s"],"Image":"box:1","State":"restarting"}`, m.restarting))
	}
	m.engine.mu.Lock()
	defer m.engine.mu.Unlock()
	m.engine.list = "[" + strings.Join(list, ",") + "]"
}

func (m *machine) copySealed() {
	m.sealed = must(journal.OpenCopy(m.t.TempDir(), m.journal.Number(), journal.Limits{}, time.Now, m.cfg.Log))
	m.t.Cleanup(func() { m.check(m.sealed.Close()) })
	keys := journal.Keys{}
	keyOf := func(day uint32) (api.LockedDay, []byte, error) {
		d := api.JournalDay{Day: day}
		keys[d] = bytes.Repeat([]byte{byte(day)}, 16)
		return api.LockedDay{JournalDay: d, Lock: []byte("lock")}, keys[d], nil
	}
	for m.sealed.Size() < m.journal.Size() {
		p := must(must(m.journal.Part(m.t.Context(), m.sealed.Size(), 32<<10)).Seal(keyOf))
		m.check(m.sealed.Add(p, must(m.journal.Unsigned(p.First+uint64(len(p.Entries)))).Root))
	}
	m.sealed.Unlock(keys)
}

// randomPeriod returns whole days, or any times. It ends after the oldest entry.
func (m *machine) randomPeriod() (since, until time.Time) {
	oldest := m.journal.Begins()
	since = oldest.Add(m.duration(time.Since(oldest) - 2*daylist.Day - time.Hour))
	if m.random.IntN(2) == 0 {
		since = since.Truncate(daylist.Day)
		return since, since.Add(time.Duration(1+m.random.IntN(2)) * daylist.Day)
	}
	return since, since.Add(m.duration(1 + m.duration(daylist.Day)))
}

// periodCase is the journal's answer for a period, with what the model expects.
type periodCase struct {
	Since   time.Time
	Entries []api.JournalEntry
	Period  api.JournalPeriod
	names   []string    // the containers that must be named
	lost    []time.Time // the times that a gap must cover
}

// isLost reports whether the node could not learn what happened at a time.
func (m *machine) isLost(at time.Time) bool { return slices.ContainsFunc(m.lost, at.Equal) }

func (r interval) overlaps(since, until time.Time) bool {
	return r.from.Before(until) && (r.to.IsZero() || r.to.After(since))
}

func (m *machine) checkPeriod(since, until time.Time) periodCase {
	ctx, f := m.t.Context(), journal.Filter{Since: since, Until: until}
	c := periodCase{
		Since:   since,
		Entries: must(m.journal.Last(ctx, f, 0, 10_000)),
		Period:  *must(m.journal.Period(ctx, f, true)),
	}
	known := interval{from: since, to: until}
	if since.Before(m.journal.Begins()) {
		known.from = m.journal.Begins()
		if len(c.Period.Lacks) == 0 {
			m.t.Errorf("%v: the list does not say that entries expired", since)
		}
	}
	for _, at := range m.lost {
		if known.overlaps(at, at) {
			c.lost = append(c.lost, at)
		}
	}
	for _, r := range m.ran {
		wasFound := slices.ContainsFunc(m.found, func(at time.Time) bool { return r.overlaps(at, at) })
		leftTrace := !m.isLost(r.to) || !m.isLost(r.from) || wasFound
		expired := r.from.Before(m.journal.Begins()) && m.isLost(r.to) && len(c.Period.Lacks) > 0
		if r.overlaps(known.from, until) && leftTrace && !expired {
			c.names = append(c.names, "c-"+r.id)
		}
	}
	m.checkAnswer("list", c, c.Entries, c.Period)

	proof := must(journal.CheckStretch(must(m.journal.ProveStretch(ctx, since, until, m.author)), nil))[0]
	m.checkAnswer("proof", c, proof.Entries, proof.Period.JournalPeriod)
	isWhole := since.Truncate(daylist.Day).Equal(since) && !since.Before(m.journal.Begins())
	isCalm := !slices.ContainsFunc(m.risky, func(r interval) bool { return r.overlaps(since, until) })
	isCalm = isCalm && since.After(m.journal.Begins()) // a part of the oldest list may have expired
	if p := proof.Period; p.Complete && (!isWhole || c.lost != nil) || !p.Complete && isWhole && isCalm {
		m.t.Errorf("%v: complete: %t, with %v and %v", since, p.Complete, p.Lacks, p.Gaps)
	}
	if len(proof.Entries) != len(c.Entries) {
		m.t.Errorf("%v: the proof has %d rows, and the list %d", since, len(proof.Entries), len(c.Entries))
	}
	m.checkSealed(c, until)
	return c
}

// checkSealed checks that a keeper's proof names the gaps without opening another day.
func (m *machine) checkSealed(c periodCase, until time.Time) {
	signed := must(m.journal.Checkpoint(m.sealed.Size()))
	b := must(m.sealed.ProveStretch(m.t.Context(), c.Since, until, m.author, signed))
	if b == nil && len(c.Period.Lacks) > 0 {
		return
	}
	proof := must(journal.CheckStretch(b, nil))[0]
	p := proof.Period
	for _, e := range slices.Concat(proof.Entries, p.Running, p.Possible, p.Gaps) {
		if day := journal.DayOf(e.At); day < journal.DayOf(c.Since) || day > journal.DayOf(until.Add(-1)) {
			m.t.Errorf("the proof from %s opens %+v", c.Since, e)
		}
	}
	if !p.Complete { // only a later day may show which containers started or ended in a gap
		c.names, p.Running = nil, nil
	}
	m.checkAnswer("sealed proof", c, proof.Entries, p.JournalPeriod)
}

func (m *machine) checkAnswer(what string, c periodCase, entries []api.JournalEntry, p api.JournalPeriod) {
	var names []string
	for _, e := range slices.Concat(entries, p.Running, p.Possible) {
		names = append(names, e.Name)
	}
	var gaps []interval
	for _, e := range p.Gaps {
		gaps = append(gaps, interval{from: *cmp.Or(e.Since, &e.At), to: e.At})
	}
	c.check(m.t, what, names, gaps)
	for _, e := range p.Running {
		ran := func(r *interval) bool { return r.id == e.ID && r.overlaps(c.Since, c.Since) }
		if !slices.ContainsFunc(m.ran, ran) && len(gaps) == 0 {
			m.t.Errorf("the %s from %s wrongly says that %s was running", what, c.Since, e.ID)
		}
	}
	if slices.ContainsFunc(entries, func(e api.JournalEntry) bool { return daylist.Has(&e.Event) }) {
		m.t.Errorf("the %s from %s shows a daily list", what, c.Since)
	}
}

func (c periodCase) check(t *testing.T, what string, names []string, gaps []interval) {
	for _, name := range c.names {
		if !slices.Contains(names, name) {
			t.Errorf("the %s from %s omits %s", what, c.Since, name)
		}
	}
	for _, at := range c.lost {
		if !slices.ContainsFunc(gaps, func(g interval) bool { return g.overlaps(at, at) }) {
			t.Errorf("the %s from %s omits the gap at %s", what, c.Since, at)
		}
	}
}
