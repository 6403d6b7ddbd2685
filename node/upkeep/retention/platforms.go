package retention

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// platforms lists the pinned platforms of an image. Nil means all platforms.
type platforms []string

// platformsKey is the database key prefix for the comma-separated platforms of a pinned image or followed repository.
// Without such a record, all platforms are kept.
const platformsKey = "platforms/"

var errAllPlatforms = fmt.Errorf("%w: only an author's or another registry's image can be pinned for one platform",
	api.ErrBadRequest)

// parsePlatforms parses one platform typed by the user. Empty input returns nil, which means all platforms.
func parsePlatforms(typedIn string) (platforms, error) {
	name := typed.Word(typedIn)
	if name == "" {
		return nil, nil
	}
	p, err := image.ParsePlatform(name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return platforms{image.FormatPlatform(p)}, nil
}

// with returns the union of p and others. It is nil (all platforms) if either is.
func (p platforms) with(others platforms) platforms {
	if p == nil || others == nil {
		return nil
	}
	all := slices.Concat(p, others)
	slices.Sort(all)
	return slices.Compact(all)
}

func (p platforms) cover(others platforms) bool {
	return p == nil || (others != nil && len(p.with(others)) == len(p))
}

// each returns the platforms to fetch in turn. For nil it returns a single "", which means the whole image.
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

// readPlatforms returns the platforms saved for a pinned image or followed repository, whose database key is of. If
// the record is missing or invalid, it returns nil, which means all platforms.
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

// hasPlatforms reports whether the wanted platforms of an image are stored. Nil requires the whole image.
func (pn *Pinner) hasPlatforms(ctx context.Context, ih metainfo.Infohash, wanted platforms) bool {
	if _, whole := pn.deps.Inventory.Complete(ih); whole || wanted == nil {
		return whole
	}
	return !slices.ContainsFunc(wanted, func(p string) bool { return !pn.deps.LocalImages.HasPlatform(ctx, ih, p) })
}
