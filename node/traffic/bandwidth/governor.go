package bandwidth

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Swarm is the part of swarm.Swarm that a Governor controls.
type Swarm interface {
	SetLimits(swarmdefs.Limits) error
	SetPaused(bool)
	Traffic() [swarmdefs.NumClasses]swarmdefs.Traffic
	Stats() swarmdefs.Stats
}

// A Governor applies the configured, scheduled and user-set bandwidth limits to a swarm.
type Governor struct {
	cfg      Config
	swarm    Swarm
	now      func() time.Time
	log      *slog.Logger
	interval time.Duration

	mu         sync.Mutex
	override   override
	applied    *state // the rate limits and pause state last applied to peer transfers
	meters     [swarmdefs.NumClasses]meter
	measuredAt time.Time // when the traffic rates were last measured

	guests     func() (bytes int64, connections int) // returns the traffic to clients that run no node; nil if none are served
	guestMeter meter
}

// state holds the effective limits at one time.
type state struct {
	limits   swarmdefs.Limits
	guests   int64
	paused   bool
	by       string
	until    time.Time // end of the pause, if known
	window   int       // index of the active schedule window, or -1
	override bool
	schedule time.Time // time of the next schedule change
}

// Values of Status.PausedBy, which says whether the user or the schedule paused peer traffic.
const (
	ByCommand  = "command"
	BySchedule = "schedule"
)

// New returns a Governor, after loading saved overrides and applying the current limits to s.
func New(cfg Config, s Swarm, now func() time.Time, log *slog.Logger) (*Governor, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if now == nil {
		now = time.Now
	}
	g := &Governor{cfg: cfg.clone(), swarm: s, now: now, log: log.With("component", "bandwidth"), interval: pollInterval, measuredAt: now()}
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := g.load(); err != nil {
		return nil, err
	}
	if err := g.apply(); err != nil {
		return nil, err
	}
	if s := g.applied; s.override || s.by == ByCommand {
		g.log.Info("earlier limits apply again", "upload", s.limits.Upload, "download", s.limits.Download, "paused", s.paused)
	}
	return g, nil
}

// pollInterval is how often the schedule is checked and traffic is measured.
const pollInterval = time.Second

// Run follows the schedule until ctx ends.
func (g *Governor) Run(ctx context.Context) error {
	tick := time.NewTicker(g.interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
			g.mu.Lock()
			g.measure()
			err := g.apply()
			g.mu.Unlock()
			if err != nil {
				g.log.Error("cannot set the limits", "err", err)
			}
		}
	}
}

// Set applies and saves a user's change. api.ErrNotKept means that the change applies but will not survive a restart.
func (g *Governor) Set(r api.LimitsRequest) error {
	if err := ValidateRequest(r); err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if r.Reset {
		g.override = override{}
	}
	g.override.Change = mergeChanges(g.override.Change, r.LimitsChange)
	now := g.now()
	switch {
	case r.Pause:
		g.override.Hold = &pauseOverride{Paused: true}
		if r.For > 0 {
			g.override.Hold.Until = now.Add(r.For)
		}
	case r.Resume:
		g.override.Hold = nil
		if s := g.state(now); s.paused { // paused by the schedule
			g.override.Hold = &pauseOverride{Until: s.until}
		}
	}
	if err := g.apply(); err != nil {
		return err
	}
	return g.save()
}

// state computes the effective limits at the given time. The caller holds mu.
func (g *Governor) state(now time.Time) state {
	s := state{limits: g.cfg.Limits, guests: g.cfg.Guests, window: g.cfg.Schedule.at(now), override: !isEmpty(g.override.Change)}
	if len(g.cfg.Schedule) > 0 {
		s.schedule = g.cfg.Schedule.next(now)
	}
	if s.window >= 0 {
		w := g.cfg.Schedule[s.window]
		applyChange(w.LimitsChange, &s.limits)
		s.guests = guestRateOf(w.LimitsChange, s.guests)
		if w.Pause {
			s.paused, s.by, s.until = true, BySchedule, s.schedule
		}
	}
	applyChange(g.override.Change, &s.limits)
	s.guests = guestRateOf(g.override.Change, s.guests)
	if h := g.override.Hold; h != nil {
		s.paused, s.by, s.until = h.Paused, ByCommand, h.Until
	}
	return s
}

// apply passes the current limits and pause state to the swarm. The caller holds mu.
func (g *Governor) apply() error {
	now := g.now()
	if h := g.override.Hold; h != nil && !h.Until.IsZero() && !now.Before(h.Until) {
		g.override.Hold = nil
	}
	s := g.state(now)
	before := g.applied
	if before == nil || before.limits != s.limits {
		if err := g.swarm.SetLimits(s.limits); err != nil {
			return err
		}
	}
	if before == nil || before.paused != s.paused {
		g.swarm.SetPaused(s.paused)
	}
	if before != nil && (before.window != s.window || before.paused != s.paused || before.limits != s.limits) {
		g.log.Info("the limits have changed", "upload", s.limits.Upload, "download", s.limits.Download, "paused", s.paused, "by", s.by)
	}
	g.applied = &s
	return nil
}

// A meter keeps moving averages of the upload and download rates.
type meter struct {
	up, down       float64 // average upload and download rates, in bytes per second
	sumUp, sumDown int64
}

// measure updates the meters from the traffic counters. The caller holds mu.
func (g *Governor) measure() {
	now := g.now()
	elapsed := now.Sub(g.measuredAt).Seconds()
	if elapsed <= 0 {
		g.measuredAt = now // the clock was set back
		return
	}
	g.measuredAt = now
	for c, t := range g.swarm.Traffic() {
		g.meters[c].add(t.TorrentUp+t.RequestUp, t.TorrentDown+t.RequestDown, elapsed)
	}
	if g.guests != nil {
		bytes, _ := g.guests()
		g.guestMeter.add(bytes, 0, elapsed)
	}
}

// add updates the average rates. up and down are the total bytes sent and received so far, and elapsed is the number
// of seconds since the previous call.
func (m *meter) add(up, down int64, elapsed float64) {
	follow := min(1, elapsed/2) // averaged over two seconds
	m.up += (float64(up-m.sumUp)/elapsed - m.up) * follow
	m.down += (float64(down-m.sumDown)/elapsed - m.down) * follow
	m.sumUp, m.sumDown = up, down
}

// Status returns the current limits and traffic.
func (g *Governor) Status() api.LimitsStatus {
	g.mu.Lock()
	defer g.mu.Unlock()
	s := g.state(g.now())
	out := api.LimitsStatus{Rates: s.limits.Rates, LimitLAN: s.limits.LimitLAN, Paused: s.paused, Changed: s.override, Next: s.schedule}
	if s.paused {
		out.PausedBy, out.PausedUntil = s.by, s.until
	}
	if s.window >= 0 {
		out.Window = g.cfg.Schedule[s.window].String()
	}
	stats := g.swarm.Stats()
	out.Budget, out.Loaded, out.Active = g.cfg.Budget, stats.Loaded, stats.Active
	out.Unreachable, out.Banned, out.Refused = stats.Unreachable, stats.Banned, stats.Refused
	for c, t := range stats.Traffic {
		m := g.meters[c]
		out.Connections += t.Conns
		out.UploadRate += m.up
		out.DownloadRate += m.down
		out.Classes = append(out.Classes, api.LimitsClass{
			Name: swarmdefs.Class(c).String(), Rates: s.limits.Classes[c], UploadRate: m.up, DownloadRate: m.down,
			Uploaded: t.TorrentUp + t.RequestUp, Downloaded: t.TorrentDown + t.RequestDown, Connections: t.Conns,
		})
	}
	if g.guests != nil {
		c := api.LimitsClass{Name: Guests, Rates: swarmdefs.Rates{Upload: s.guestRate()}, UploadRate: g.guestMeter.up}
		c.Uploaded, c.Connections = g.guests()
		out.Classes = append(out.Classes, c)
	}
	return out
}
