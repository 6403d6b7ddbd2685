package compat

import (
	"time"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/services"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// Copier wraps the service that replicates journals between nodes. For backward compatibility, it adds the fields that
// earlier versions of the API exported.
type Copier struct {
	*Domains
	*copier
}

type copier = journalcopies.Copier

// NewCopier wraps the journal replication service of s in a Copier.
func NewCopier(s *services.Services) *Copier { return &Copier{newDomains(s.Deps), s.Copier} }

// Domains are the stores, the network and the clock of a node.
type Domains struct {
	Me         *identity.Author
	Store      *store.Store
	Blobs      *blobs.Store
	Ledger     *ledger.Ledger
	Index      *index.Index
	Reputation *reputation.Book
	Net        peers.Network
	SameKeys   identity.Copies
	Paused     func() bool
	Clock      func() time.Time
	Doubts     clock.SkewTracker
	IsRegistry func(host string) bool
}

func newDomains(deps services.Deps) *Domains {
	return &Domains{
		Me:         deps.Me,
		Store:      deps.Store,
		Blobs:      deps.Blobs,
		Ledger:     deps.Ledger,
		Index:      deps.Index,
		Reputation: deps.Reputation,
		Net:        deps.Net,
		SameKeys:   deps.Copies,
		Paused:     deps.Pause,
		Clock:      deps.Clock.Time,
		Doubts:     deps.Clock.Tracker,
		IsRegistry: deps.IsRegistry,
	}
}

func (d *Domains) source() clock.Source { return clock.Source{Time: d.Clock, Tracker: d.Doubts} }

// Now returns the current time.
func (d *Domains) Now() time.Time { return d.source().Now() }

// Certain returns a time that has certainly passed: the current time minus possible clock skew.
func (d *Domains) Certain() time.Time { return d.source().SafeNow() }

// Doubt returns how far the clock may be ahead.
func (d *Domains) Doubt() time.Duration { return d.source().Skew() }

// IsPaused reports whether downloads from peers are paused.
func (d *Domains) IsPaused() bool { return peers.Pause(d.Paused).Active() }
