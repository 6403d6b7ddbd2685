package ports

import (
	"context"
	"errors"
	"hash/crc32"
	"slices"
	"sync"
	"syscall"
)

// New ports come from a range above the defaults, which the first node may need later, and below the ephemeral
// ports, which an outgoing connection may occupy during a restart.
const (
	firstPort   = 10_000
	portCount   = 20_000
	maxAttempts = 1000
)

// A Planner chooses the ports of a second node.
type Planner struct {
	Home     string     // the node's data directory
	Wanted   []Listener // the configured listeners
	Fixed    []string   // the settings that must not move
	Defaults []Listener // the default listeners, where another node may be
	Held     []Listener // the node's own open listeners, which count as free
}

// Plan returns the saved moves that still apply, and a new one for each port that another node holds. A default port
// also gives way to other programs, such as macOS's AirPlay receiver on port 5000. A port that the user chose does
// not, so that the start reports the conflict.
func (p Planner) Plan(ctx context.Context) (moves Moves) {
	saved := Load(p.Home)
	isNode := func(l Listener) bool { return l.canProbe() && p.inUse(l) && l.isNode(ctx) }
	// Some listeners, such as BitTorrent's, do not identify themselves. They count as a node's if one is running.
	nodeRuns := sync.OnceValue(func() bool { return slices.ContainsFunc(slices.Concat(p.Wanted, p.Defaults), isNode) })
	givesWay := func(l Listener) bool {
		return p.inUse(l) && (slices.Contains(p.Defaults, l) || isNode(l) || (!l.canProbe() && nodeRuns()))
	}
	for _, l := range p.Wanted {
		applies := func(m Move) bool { return m.appliesTo(l) }
		if l.port() == 0 || slices.Contains(p.Fixed, l.Setting) || slices.ContainsFunc(moves, applies) {
			continue
		}
		switch i := slices.IndexFunc(saved, applies); {
		case i >= 0 && p.isFree(saved[i]):
			moves = append(moves, saved[i])
		case i >= 0, givesWay(l):
			if m, ok := p.newMove(l, slices.Concat(saved, moves)); ok {
				moves = append(moves, m)
			}
		}
	}
	return moves
}

func (p Planner) inUse(l Listener) bool { return errors.Is(l.try(nil, p.Held), syscall.EADDRINUSE) }

// isFree reports whether all listeners that m moves can have its new port.
func (p Planner) isFree(m Move) bool {
	return !slices.ContainsFunc(p.Wanted, func(l Listener) bool {
		return l.port() == int(m.To) || (m.appliesTo(l) && p.inUse(l.withPort(int(m.To))))
	})
}

// newMove finds a free port for l that no move in taken uses. The search starts at a hash of the data directory, so a
// node rarely takes the ports of one that is stopped.
func (p Planner) newMove(l Listener, taken Moves) (Move, bool) {
	start := crc32.ChecksumIEEE([]byte(p.Home))
	for i := range uint32(maxAttempts) {
		m := Move{Setting: l.Setting, From: uint16(l.port()), To: uint16(firstPort + (start+i)%portCount)}
		if !slices.ContainsFunc(taken, func(t Move) bool { return t.To == m.To }) && p.isFree(m) {
			return m, true
		}
	}
	return Move{}, false
}
