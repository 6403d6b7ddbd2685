package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// usedNames lists the image names that count as in use on this node, such as those that clients pulled. A name stays
// listed even if its image is not on the disk. [transfers.PullList] implements it.
type usedNames interface {
	Names() []transfers.RecentImage
	RemoveName(name string)
}

// usesOf returns the records of pulled names that a removal should delete, so that those names no longer count as in
// use. These are the same name as text, and the names that point to one of the images roots.
func (gc *Collector) usesOf(text string, roots ...digest.Digest) []transfers.RecentImage {
	if gc.deps.Names == nil {
		return nil
	}
	if ref, ok, err := gc.deps.Shares.ParseUpstreamRef(text); ok && err == nil {
		text = transfers.CanonicalName(ref.String())
	}
	target, err := gc.deps.Catalog.ParseTarget(text)
	isSame := func(name string) bool {
		if name == text || err != nil || target.Author == "" {
			return name == text
		}
		t, err := gc.deps.Catalog.ParseTarget(name) // compare author ids, because one author can have several names
		t.Ref.Author = target.Ref.Author
		return err == nil && t.Author == target.Author && t.Ref == target.Ref
	}
	return slices.DeleteFunc(gc.deps.Names.Names(), func(img transfers.RecentImage) bool {
		return img.Use.State != transfers.NamePulled || (!slices.Contains(roots, img.Digest) && !isSame(img.Name))
	})
}

func (gc *Collector) endUses(all []transfers.RecentImage) {
	for _, img := range all {
		gc.deps.Names.RemoveName(img.Name)
	}
}

// removeAbsent handles the removal of an image that is not on the disk, because it was evicted or a client pulled it
// without the node storing it. It only deletes the record that a client has pulled the name, and fails if there is no
// such record either.
func (gc *Collector) removeAbsent(ctx context.Context, x *snapshot, req api.RemoveRequest) (api.RemovedImage, error) {
	uses, err := gc.usesOf(req.Image), x.notFoundError(ctx, req.Image)
	if len(uses) == 0 || !errors.Is(err, errNotOnDisk) {
		return api.RemovedImage{}, err
	}
	if !req.DryRun {
		gc.endUses(uses)
	}
	note := "It was not on this disk. The node no longer counts it as used."
	return api.RemovedImage{Ref: uses[0].Name, Digest: uses[0].Digest.String(), Notes: []string{note}}, nil
}

var errNotOnDisk = fmt.Errorf("%w: no such image is on this disk", api.ErrNotFound)
