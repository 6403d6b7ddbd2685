package retention

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// AddAttachments adds to kept, which maps blobs to the names of their images, the blobs that stay on the disk along with
// them. These are the images of proposed releases, the other platforms and the signatures of pins, parent indexes and
// documents. The node may never have had some of them, so their absence is no loss. The pins in except do not count.
func (gc *Collector) AddAttachments(kept map[digest.Digest]string, except PinSet) error {
	add := func(name string, blobs ...digest.Digest) {
		for _, d := range blobs {
			if kept[d] == "" {
				kept[d] = name
			}
		}
	}
	proposed, err := gc.deps.Publisher.Proposed()
	if err != nil {
		return fmt.Errorf("listing proposed releases: %w", err)
	}
	for _, p := range proposed {
		add(p.Root.String(), append(gc.knownBlobs(p.Root), p.Map)...)
	}
	if err := gc.walkUpstreamPins(gc.pinsExcept(except), add); err != nil {
		return fmt.Errorf("listing the signatures of pins: %w", err)
	}
	if len(kept) == 0 {
		return nil
	}
	records, err := gc.deps.Store.AllHeld()
	if err != nil {
		return err
	}
	for _, rec := range records {
		if ih, err := metainfo.ParseInfohash(rec.Infohash); err == nil && kept[rec.Map] != "" {
			add(kept[rec.Map], gc.deps.Inventory.ParentIndexes(ih)...)
		}
	}
	// Referenced may delete the records of the images that it is told are not kept.
	documents, err := gc.deps.Documents.Referenced(func(digest.Digest) bool { return true })
	if err != nil {
		return fmt.Errorf("listing READMEs: %w", err)
	}
	for root, blobs := range documents {
		if name := kept[root]; name != "" {
			add(name, blobs...)
		}
	}
	return nil
}

// walkUpstreamPins calls visit for each of the pins that is not of a release, with the blobs of all its known platforms
// and of the artifacts that are attached to them.
func (gc *Collector) walkUpstreamPins(pins []pinRecord, visit func(name string, blobs ...digest.Digest)) error {
	pins = slices.DeleteFunc(pins, func(p pinRecord) bool { return p.Infohash != "" })
	if len(pins) == 0 {
		return nil
	}
	var attached map[digest.Digest][]digest.Digest
	err := gc.deps.Upstream.View(func(tx kv.Txn) error {
		attached = pulled.ReadAttachments(tx, slices.Collect(kv.Keys(tx, pulled.ImageKey, "")))
		return tx.Err()
	})
	if err != nil {
		return err
	}
	for _, pin := range pins {
		found := map[digest.Digest]bool{}
		for roots := []digest.Digest{pin.Digest}; len(roots) > 0; roots = roots[1:] {
			for _, d := range gc.knownBlobs(roots[0]) {
				if !found[d] {
					found[d] = true
					roots = append(roots, attached[d]...)
				}
			}
		}
		visit(cmp.Or(pin.Name, pin.Digest.String()), slices.Collect(maps.Keys(found))...)
	}
	return nil
}
