package retention

import (
	"context"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/upstream"
)

// PinStored pins one platform of the upstream image root under name, such as docker.io/library/redis:7. It downloads
// nothing, and does not check which image the tag points to. So an import can protect the image from eviction first,
// and move the tag to it afterwards.
func (pn *Pinner) PinStored(ctx context.Context, name string, root digest.Digest, platform string) error {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return err
	}
	rec := pinRecord{Digest: root, Added: pn.deps.Clock.Now().UTC().Truncate(time.Second)}
	if rec.platforms, err = parsePlatforms(platform); err != nil {
		return err
	}
	rec.nameAs(ref)
	if rec, err = pn.completePin(ctx, ref, rec, true, nil); err != nil {
		return err
	}
	defer pn.deps.PinState.Pins.wake()
	_, err = pn.putPin(rec)
	return err
}

// PinStoredRelease pins the stored release AUTHOR/REPO:TAG@DIGEST under its tag. It downloads nothing.
func (pn *Pinner) PinStoredRelease(ctx context.Context, name string) error {
	rec, err := pn.findPin(ctx, PinRequest{Target: name, NoFetch: true}, nil)
	if err != nil {
		return err
	}
	rec.names = pinNames{rec.shownName()}
	defer pn.deps.PinState.Pins.wake()
	_, err = pn.putPin(rec)
	return err
}

// UnpinName removes name, a tag of another registry, from the names under which the image root is pinned. It does
// nothing if the pin lacks that name. The image stays pinned if the pin has other names.
func (pn *Pinner) UnpinName(name string, root digest.Digest) error {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return err
	}
	tag := pinName{text: canonicalName(ref)}
	if rec, _ := pn.deps.PinState.Pins.pin(root); !slices.Contains(rec.names, tag) {
		return nil
	}
	defer pn.deps.PinState.Pins.wake()
	return pn.dropNames(root, tag)
}
