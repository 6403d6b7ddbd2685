package retention

import (
	"fmt"
	"log/slog"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
)

// Room is everything in this package: its parts reach each other through it.
type Room struct {
	*trustpolicy.Room
	Fetches   *Fetches
	Pinner    *Pinner
	Collector *Collector
	Donor     *Donor
	// Preheater has members of the site fetch images, and this node for them.
	Preheater *Preheater
	// Loads puts followed images into Docker.
	Loads *Loads
}

// Open reads back what is kept, and bounds the disk. A nil shelf: there is no local registry.
func Open(u *trustpolicy.Room, cfg StorageConfig, shelf Shelf, log *slog.Logger) (_ *Room, err error) {
	r := &Room{Room: u}
	if r.Fetches, err = NewFetches(r, log); err != nil {
		return nil, err
	}
	if r.Pinner, err = NewPinner(r, cfg, log); err != nil {
		return nil, fmt.Errorf("reading what is kept: %w", err)
	}
	if r.Loads, err = NewLoads(r, log); err != nil {
		return nil, err
	}
	if r.Donor, err = NewDonor(r, log); err != nil {
		return nil, err
	}
	r.Collector = NewCollector(r, shelf, log)
	r.Preheater = NewPreheater(r, log)
	return r, nil
}

// Operations are what this node answers its peers, beside those that the exchange lists.
func (r *Room) Operations() []peers.Operation {
	return []peers.Operation{
		{Name: peers.OpDocument, MaxAnswer: images.MaxDocument, Answer: r.Documents.HandleDocument},
		{Name: peers.OpPermit, MaxAnswer: mirror.MaxPermitResponse, Answer: r.Site.HandlePermit},
		{Name: peers.OpRecent, MaxAnswer: mirror.MaxTagResponse, Answer: r.Tags.HandleRecent},
		{Name: peers.OpPreheat, MaxAnswer: MaxPreheatResponse, Answer: r.Preheater.HandlePreheat},
	}
}
