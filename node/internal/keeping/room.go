package keeping

import (
	"fmt"
	"log/slog"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/rules"
)

// Room is everything in this package: its parts reach each other through it.
type Room struct {
	*rules.Room
	Fetches   *Fetches
	Pins      *Keeper
	Retention *Collector
	Spare     *LentRoom
	// Preheating has members of the site fetch images, and this node for them.
	Preheating *Preheater
	// Loads puts followed images into Docker.
	Loads *Loads
}

// Open reads back what is kept, and bounds the disk. A nil shelf: there is no local registry.
func Open(u *rules.Room, cfg StorageConfig, shelf Shelf, log *slog.Logger) (_ *Room, err error) {
	r := &Room{Room: u}
	if r.Fetches, err = NewFetches(r, log); err != nil {
		return nil, err
	}
	if r.Pins, err = NewKeeper(r, cfg, log); err != nil {
		return nil, fmt.Errorf("reading what is kept: %w", err)
	}
	if r.Loads, err = NewLoads(r, log); err != nil {
		return nil, err
	}
	if r.Spare, err = NewLentRoom(r, log); err != nil {
		return nil, err
	}
	r.Retention = NewCollector(r, shelf, log)
	r.Preheating = NewPreheater(r, log)
	return r, nil
}

// Operations are what this node answers its peers, beside those that the exchange lists.
func (r *Room) Operations() []peers.Operation {
	return []peers.Operation{
		{Name: peers.OpDocument, MaxAnswer: images.MaxDocument, Answer: r.Documents.Answer},
		{Name: peers.OpPermit, MaxAnswer: mirror.MaxPermitAnswer, Answer: r.Site.AnswerPermit},
		{Name: peers.OpRecent, MaxAnswer: mirror.MaxTagAnswer, Answer: r.Tags.AnswerRecent},
		{Name: peers.OpPreheat, MaxAnswer: MaxPreheatAnswer, Answer: r.Preheating.Answer},
	}
}
