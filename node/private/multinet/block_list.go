package multinet

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// A BlockList keeps the user's blocklist identical in all networks. Each network stores its own copy of an entry, so
// the entry is in every backup and outlives the network where it was made. A copy identifies the blocked author,
// repository or image only by ID. Its readable name may be private, and would appear in the error that a client of
// another network gets for a blocked pull.
//
// Its methods must not run concurrently with each other or with [SyncBlocks].
type BlockList struct {
	Networks []Network
	// Current is the network in which names are resolved.
	Current Network
}

// Blocks returns all blocklist entries, newest first. Entries made in another private network are named NETWORK/NAME.
func (l BlockList) Blocks() (all []api.Block) {
	names := map[string]string{}
	for _, n := range l.Networks {
		if n.Err != nil || !n.Private {
			continue
		}
		for _, r := range n.Blocks.BlockRecords() {
			if r.Name != r.ID {
				names[r.ID] = n.Name + "/" + r.Name
			}
		}
	}
	for _, r := range l.Current.Blocks.BlockRecords() {
		if name, ok := names[r.ID]; ok && r.Name == r.ID {
			r.Name = name
		}
		all = append(all, r.Block)
	}
	return all
}

// Block adds req.Target to the blocklist of every network. If some networks fail, the error names those networks, and
// the block stays in effect in the rest.
func (l BlockList) Block(ctx context.Context, req api.BlockRequest) (api.Block, error) {
	loc, err := Locate(ctx, l.Networks, api.LocateRequest{Target: req.Target, Default: l.Current.Name})
	if err != nil {
		return api.Block{}, err
	}
	origin := l.Current
	if i := slices.IndexFunc(l.Networks, func(n Network) bool { return n.Name == loc.Network }); i >= 0 {
		origin = l.Networks[i]
	}
	b, err := origin.Blocks.Block(ctx, req)
	if err != nil {
		return b, err
	}
	record := recordsByID(origin.Blocks)[b.ID]
	return b, l.inOthers(origin, func(s BlockStore) error {
		record.Name = record.ID
		if old, ok := recordsByID(s)[b.ID]; ok {
			record.Name = old.Name
		}
		return s.AdoptBlock(ctx, record)
	})
}

// Unblock removes a target from the blocklists of all networks.
func (l BlockList) Unblock(ctx context.Context, target string) (api.Block, error) {
	listed := l.Blocks()
	if i := slices.IndexFunc(listed, func(b api.Block) bool { return b.Name == target }); i >= 0 {
		target = listed[i].ID
	}
	b, err := l.Current.Blocks.Unblock(ctx, target)
	if err != nil {
		return b, err
	}
	return b, l.inOthers(l.Current, func(s BlockStore) (err error) {
		if _, ok := recordsByID(s)[b.ID]; ok {
			_, err = s.Unblock(ctx, b.ID)
		}
		return err
	})
}

// inOthers applies change to the blocklist of every network except origin.
func (l BlockList) inOthers(origin Network, change func(BlockStore) error) error {
	var errs []error
	for _, n := range l.Networks {
		err := n.Err
		if err == nil && n.Name != origin.Name {
			err = change(n.Blocks)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("done in the network %s, but not in %s: %w", origin.Name, n.Name, err))
		}
	}
	return errors.Join(errs...)
}

// SyncBlocks copies blocklist entries until every store has all of them. Call it before a network starts to serve: the
// network may be new or restored, or a crash may have interrupted a change. If an interrupted Unblock left an entry in
// any store, its target is blocked everywhere again.
func SyncBlocks(ctx context.Context, stores []BlockStore) error {
	union := map[string]authorlog.BlockRecord{}
	for _, s := range stores {
		for _, r := range s.BlockRecords() {
			r.Name = r.ID
			union[r.ID] = r
		}
	}
	for _, s := range stores {
		own := recordsByID(s)
		for id, r := range union {
			if _, ok := own[id]; ok {
				continue
			}
			if err := s.AdoptBlock(ctx, r); err != nil {
				return fmt.Errorf("copying the block of %s: %w", id, err)
			}
		}
	}
	return nil
}

func recordsByID(s BlockStore) map[string]authorlog.BlockRecord {
	records := map[string]authorlog.BlockRecord{}
	for _, r := range s.BlockRecords() {
		records[r.ID] = r
	}
	return records
}
