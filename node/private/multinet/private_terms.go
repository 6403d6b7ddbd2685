package multinet

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// NamesPrivate reports whether a search term refers to a private network other than the one called searched: by that
// network's name in a path, or by a digest, magnet link or author id that it knows. If it cannot tell, it reports true.
func NamesPrivate(ctx context.Context, networks []Network, searched string, terms []string) bool {
	for _, n := range networks {
		refers := func(term string) bool { return refersTo(ctx, n, typed.Word(term)) }
		if n.Private && n.Name != searched && slices.ContainsFunc(terms, refers) {
			return true
		}
	}
	return false
}

func refersTo(ctx context.Context, n Network, term string) bool {
	if m, err := metainfo.ParseMagnet(term); err == nil {
		return m.Network != "" || mayHaveImage(ctx, n, term)
	}
	term = strings.ToLower(term)
	if strings.Contains("/"+term, "/"+n.Name+"/") {
		return true
	}
	parts := strings.FieldsFunc(term, func(r rune) bool { return r == '/' || r == '@' })
	return slices.ContainsFunc(parts, func(part string) bool {
		_, isDigest := image.BareDigest(part)
		return (isDigest && mayHaveImage(ctx, n, part)) || (isAuthorID(part) && mayHaveAuthor(ctx, n, part))
	})
}

func mayHaveImage(ctx context.Context, n Network, id string) bool {
	if n.Err != nil {
		return true
	}
	p, err := n.Index.Image(ctx, id)
	return err != nil || p != Presence{}
}

func mayHaveAuthor(ctx context.Context, n Network, id string) bool {
	if n.Err != nil {
		return true
	}
	has, err := n.Index.HasAuthor(ctx, id)
	return err != nil || has
}
