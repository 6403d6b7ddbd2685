package mirror

import (
	"fmt"
	"log/slog"

	"github.com/dockchains/dockchain/node/internal/images"
)

// Room is everything in this package: its parts reach each other through it.
type Room struct {
	*images.Room
	Site            *Site
	HolderFinder    *HolderFinder
	Tags            *Tags
	Puller          *Puller
	Sharer          *Sharer
	SignatureFinder *SignatureFinder
}

// Open reads what neighbours may have. A nil upstream: no registry is asked.
func Open(i *images.Room, cfg Config, upstream Upstream, log *slog.Logger) (_ *Room, err error) {
	r := &Room{Room: i}
	if r.Site, err = NewSite(r, cfg, log); err != nil {
		return nil, err
	}
	if err = r.Site.LoadShared(); err != nil {
		return nil, fmt.Errorf("reading what neighbours may have: %w", err)
	}
	r.HolderFinder = NewHolderFinder(r, log)
	r.Puller = NewPuller(r, upstream, log)
	r.Tags = NewTags(r, r.Site, r.Puller, upstream, i.Store.Upstream(), log)
	r.Sharer = NewSharer(r, log)
	registry, _ := upstream.(Registry) // nil: none is asked
	r.SignatureFinder = NewSignatureFinder(r, r.Site, registry, log)
	return r, nil
}
