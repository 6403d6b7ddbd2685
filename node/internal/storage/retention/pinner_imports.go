package retention

import (
	"context"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/upstream"
)

// PinStored pins one platform of the stored image root of another registry under name, whatever name's tag points to.
// An import uses it to move the tag only after the image is safe.
func (pn *Pinner) PinStored(ctx context.Context, name string, root digest.Digest, platform string) error {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return err
	}
	rec := pinRecord{Digest: root, Added: pn.deps.Clock.Now().UTC().Truncate(time.Second)}
	if rec.platforms, err = parsePlatforms(platform); err != nil {
		return err
	}
	rec.addName(ref)
	if rec, err = pn.completePin(ctx, ref, rec, true, nil); err != nil {
		return err
	}
	defer pn.deps.PinState.Pins.wake()
	_, err = pn.putPin(rec)
	return err
}

// UnpinName takes the tag name of another registry from the pin of root, if it has it. The pin stays for other names.
func (pn *Pinner) UnpinName(name string, root digest.Digest) error {
	tags := pinNames{}.with(name).tags()
	for _, rec := range pn.deps.PinState.Pins.List() {
		if rec.Digest == root && len(tags) > 0 && slices.Contains(rec.names, tags[0]) {
			defer pn.deps.PinState.Pins.wake()
			return pn.unpinAs(rec, name)
		}
	}
	return nil
}
