package multinet

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Locate finds the network of a digest, magnet link, author ID, AUTHOR-ID/REPO name or discussion thread. It fails
// rather than guess where a wrong choice could disclose or remove something.
func Locate(ctx context.Context, networks []Network, req api.LocateRequest) (api.Location, error) {
	if req.Purpose == "" {
		req.Purpose = api.ToRead
	}
	if !slices.Contains([]api.Purpose{api.ToRead, api.ToSign, api.ToRevoke, api.ToRemove, api.ToTalk}, req.Purpose) {
		return api.Location{}, fmt.Errorf("%w: unknown purpose %.20q", api.ErrBadRequest, req.Purpose)
	}
	i := slices.IndexFunc(networks, func(n Network) bool { return req.Default == "" || n.Name == req.Default })
	if i < 0 {
		return api.Location{}, fmt.Errorf("%w: this node does not take part in %.64q", api.ErrNoNetwork, req.Default)
	}
	l := locator{networks: networks, fallback: networks[i], purpose: req.Purpose}
	loc, err := l.locate(ctx, typed.Word(req.Target))
	if loc.Target == "" {
		loc.Target = req.Target
	}
	return loc, err
}

type locator struct {
	networks []Network
	fallback Network
	purpose  api.Purpose
}

func (l locator) locate(ctx context.Context, target string) (api.Location, error) {
	author, _, _ := strings.Cut(strings.ToLower(target), "/")
	_, isDigest := image.BareDigest(target)
	_, pin, _ := strings.Cut(target, "@")
	_, isPinned := image.BareDigest(pin)
	switch {
	case len(l.networks) == 1 || target == "":
		return api.Location{}, nil
	case isDigest || metainfo.IsMagnet(target):
		return l.locateImage(ctx, target)
	case isAuthorID(author):
		return l.locateID(author, func(x Index) (bool, error) { return x.HasAuthor(ctx, author) })
	case l.purpose == api.ToTalk && !strings.ContainsAny(target, "/:"):
		return l.locateID(target, func(x Index) (bool, error) { return x.HasThread(ctx, target) })
	case l.purpose == api.ToRevoke && isPinned:
		return l.locateImage(ctx, pin)
	case l.purpose == api.ToSign && !l.fallback.Private:
		return l.locatePushed(ctx, target)
	}
	return api.Location{}, nil
}

func isAuthorID(s string) bool {
	_, _, _, isShort := typed.ShortID(s)
	_, err := ledger.ParseAuthorID(s)
	return isShort || err == nil
}

// locatePushed finds the network of an image that was pushed as name to the local registry of the open network.
// Pushing does not make an image public, so the user may have published it in a private network. The result then
// identifies the image by digest, because name may mean another image there.
func (l locator) locatePushed(ctx context.Context, name string) (api.Location, error) {
	d, err := l.fallback.Index.Unreleased(ctx, name)
	if d == "" || err != nil {
		return api.Location{}, err
	}
	loc, err := l.locateImage(ctx, d.String())
	if loc.Network != "" && loc.Network != l.fallback.Name {
		loc.Target = d.String()
	}
	return loc, err
}

// A rank says how well a network matches the image or ID being looked up. Higher is better.
type rank int

const (
	unknown rank = iota
	stored
	logged
	exact
)

func (l locator) rankOf(n Network, p Presence) rank {
	switch {
	case l.purpose == api.ToRevoke && p.Signed, l.purpose == api.ToRemove && p.Listed:
		return exact
	case p.Released:
		return logged
	case l.purpose == api.ToSign && !n.Private: // being on the disk does not make an image public
		return unknown
	case p.Stored || p.Listed:
		return stored
	}
	return unknown
}

func (l locator) locateImage(ctx context.Context, id string) (api.Location, error) {
	names, err := l.best(func(n Network) (rank, error) {
		p, err := n.Index.Image(ctx, id)
		return l.rankOf(n, p), err
	})
	if len(names) == 0 {
		return api.Location{}, err
	}
	i := slices.Index(names, l.fallback.Name)
	if i < 0 && len(names) > 1 && l.purpose != api.ToRead {
		return api.Location{}, ambiguous(id, names)
	}
	i = max(i, 0)
	return api.Location{Network: names[i], Also: slices.Concat(names[:i], names[i+1:])}, nil
}

// locateID returns the network that has the author or discussion thread id; has tests one network. An author or thread
// exists in only one network, so id is ambiguous if two networks match.
func (l locator) locateID(id string, has func(Index) (bool, error)) (api.Location, error) {
	names, err := l.best(func(n Network) (rank, error) {
		if ok, err := has(n.Index); !ok {
			return unknown, err
		}
		return logged, nil
	})
	switch len(names) {
	case 0:
		return api.Location{}, err
	case 1:
		return api.Location{Network: names[0]}, nil
	}
	return api.Location{}, ambiguous(id, names)
}

// best returns the names of the networks that best match the image or ID being looked up, as scored by rankOf.
func (l locator) best(rankOf func(Network) (rank, error)) (names []string, _ error) {
	var top rank
	var unopened error
	for _, n := range l.networks {
		if n.Err != nil {
			unopened = n.Err
			continue
		}
		switch r, err := rankOf(n); {
		case err != nil:
			return nil, fmt.Errorf("searching the network %s: %w", n.Name, err)
		case r > top:
			top, names = r, []string{n.Name}
		case r == top && r != unknown:
			names = append(names, n.Name)
		}
	}
	if unopened != nil && top < logged && l.purpose == api.ToSign {
		return nil, fmt.Errorf("cannot check whether it is private, so choose a network with --network: %w", unopened)
	}
	return names, nil
}

func ambiguous(id string, networks []string) error {
	return fmt.Errorf("%w: %.100s is in the networks %s; choose one with --network",
		api.ErrBadRequest, id, strings.Join(networks, " and "))
}
