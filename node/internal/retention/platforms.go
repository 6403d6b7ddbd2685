package retention

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/typed"
)

// platforms are those for which an image is kept; none: all of it is.
type platforms []string

// platformsKey + the key of a pin, or of what is followed -> its platforms, separated by commas. They
// are apart from these, which earlier releases read strictly: there all of the image is kept.
const platformsKey = "platforms/"

var errOnlyAuthors = fmt.Errorf("%w: only an author's image can be pinned for one platform; "+
	"for an image in another registry, the node keeps the platforms that were pulled", errdefs.ErrBadRequest)

// parsePlatforms reads what somebody typed; nothing is all of them.
func parsePlatforms(typedIn string) (platforms, error) {
	name := typed.Word(typedIn)
	if name == "" {
		return nil, nil
	}
	p, err := image.ParsePlatform(name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	return platforms{image.FormatPlatform(p)}, nil
}

// with adds others. Who keeps all of an image has these too.
func (p platforms) with(others platforms) platforms {
	if p == nil || others == nil {
		return nil
	}
	all := slices.Concat(p, others)
	slices.Sort(all)
	return slices.Compact(all)
}

func (p platforms) cover(others platforms) bool {
	return p == nil || others != nil && len(p.with(others)) == len(p)
}

// each is what is to be fetched, one after the other; "" is all of the image.
func (p platforms) each() []string {
	if p == nil {
		return []string{""}
	}
	return p
}

func (p platforms) String() string { return strings.Join(p, ",") }

func (p platforms) write(tx kv.Txn, of string) error {
	if p == nil {
		return tx.Delete(platformsKey + of)
	}
	return tx.Set(platformsKey+of, []byte(p.String()))
}

// readPlatforms is nil, for all of the image, also where a record does not read.
func readPlatforms(tx kv.Txn, of string) (all platforms) {
	b, err := tx.Get(platformsKey + of)
	if err != nil {
		return nil
	}
	for name := range strings.SplitSeq(string(b), ",") {
		p, err := parsePlatforms(name)
		if err != nil || p == nil {
			return nil
		}
		all = append(all, p...)
	}
	return all
}

// hasPlatforms reports whether an image is here for some platforms, or whole where none are named.
func (pn *Pinner) hasPlatforms(ctx context.Context, ih metainfo.Infohash, wanted platforms) bool {
	if _, whole := pn.deps.Inventory.Complete(ih); whole || wanted == nil {
		return whole
	}
	return !slices.ContainsFunc(wanted, func(p string) bool { return !pn.deps.Seeder.HasPlatform(ctx, ih, p) })
}
