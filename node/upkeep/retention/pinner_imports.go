package retention

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// These methods serve imports of many images. Each change of the pins would cost a pass over all of them, so the caller
// runs [PinState.Recheck] once, after its last call.

// PinStored pins these platforms of the upstream image root under name, such as docker.io/library/redis:7. It downloads
// nothing, and does not check which image the tag points to. So an import can protect the image from eviction first,
// and move the tag to it afterwards. A name with both a tag and a digest keeps both.
func (pn *Pinner) PinStored(ctx context.Context, name string, root digest.Digest, platforms []string) error {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return err
	}
	rec := pinRecord{Digest: root, Added: pn.deps.Clock.Now().UTC().Truncate(time.Second)}
	rec.platforms = slices.Compact(slices.Sorted(slices.Values(platforms)))
	rec.nameAs(ref)
	if _, _, isLabel := splitLabel(name); isLabel {
		rec.names = pinNames{{text: name}}
	}
	if rec, err = pn.completePin(ctx, ref, rec, true, nil); err != nil {
		return err
	}
	_, err = pn.putPin(rec)
	return err
}

// PinStoredRelease pins the stored release root under name, which is AUTHOR-ID/REPO:TAG with or without the digest. It
// downloads nothing.
func (pn *Pinner) PinStoredRelease(ctx context.Context, name string, root digest.Digest) error {
	tag, _, isLabel := strings.Cut(name, "@")
	rec, err := pn.findPin(ctx, api.PinRequest{Target: tag + "@" + root.String(), NoFetch: true}, nil)
	if err != nil {
		return err
	}
	rec.names = pinNames{rec.shownName()}
	if isLabel {
		rec.names = pinNames{{text: name}}
	}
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
	return pn.dropNames(root, tag)
}

// UnpinNames removes the names that matches accepts from all pins, except followed names. isOnly says that the pin has no
// other name. UnpinNames returns the pins that have ended, as NAME:TAG@DIGEST.
func (pn *Pinner) UnpinNames(matches func(name string, root digest.Digest, isOnly bool) bool) (ended []string, _ error) {
	_, err := pn.dropSelected(func(rec pinRecord) pinNames {
		stays := func(n pinName) bool { return !matches(n.text, rec.Digest, len(rec.names) == 1) }
		names := slices.DeleteFunc(rec.names.explicit(), stays)
		if len(names) > 0 && len(names) == len(rec.names) {
			tag, _, _ := strings.Cut(pn.displayNames(rec)[0], "@")
			ended = append(ended, tag+"@"+rec.Digest.String())
		}
		return names
	})
	return ended, err
}

// splitLabel splits HOST/REPO:TAG@DIGEST into HOST/REPO:TAG and HOST/REPO@DIGEST. HOST may also be an author's id. An
// import pins an image under such a name if it was exported by it. A later stick that replaces it can then find it.
func splitLabel(name string) (byTag, byDigest string, ok bool) {
	byTag, d, hasDigest := strings.Cut(name, "@")
	colon := strings.LastIndexByte(byTag, ':')
	if !hasDigest || colon <= strings.LastIndexByte(byTag, '/') {
		return "", "", false
	}
	return byTag, byTag[:colon] + "@" + d, true
}
