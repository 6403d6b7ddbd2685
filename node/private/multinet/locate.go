package multinet

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A Purpose is what the caller will do with the image or ID that it looks up. [Locate] uses it to choose among several
// networks that know the same image.
type Purpose string

// The purposes of a lookup.
const (
	ToRead   Purpose = "read"
	ToSign   Purpose = "sign"
	ToRevoke Purpose = "revoke"
	ToRemove Purpose = "remove"
	ToTalk   Purpose = "talk" // to discuss the target, which may also be a discussion thread's ID
)

// LocateRequest asks which of the node's networks an image, author or discussion thread belongs to.
type LocateRequest struct {
	Target  string
	Purpose Purpose // what the caller will do with the target; "" means ToRead
	// Default is the network that the caller would use otherwise. It wins a tie. "" means the primary network.
	Default string
}

// Location is the network that an image, author or discussion thread belongs to.
type Location struct {
	Network string   `json:"network,omitempty"` // the network's name; "" if the target is a name or no network knows it
	Target  string   `json:"target"`            // what to call the target in that network
	Also    []string `json:"also,omitempty"`    // other networks that have the same image
}

// Locate finds the network of a digest, magnet link, author ID, AUTHOR-ID/REPO name or discussion thread. It fails
// rather than guess where a wrong choice could disclose or remove something.
func Locate(ctx context.Context, networks []Network, req LocateRequest) (Location, error) {
	if req.Purpose == "" {
		req.Purpose = ToRead
	}
	if !slices.Contains([]Purpose{ToRead, ToSign, ToRevoke, ToRemove, ToTalk}, req.Purpose) {
		return Location{}, fmt.Errorf("%w: unknown purpose %.20q", errdefs.ErrBadRequest, req.Purpose)
	}
	i := slices.IndexFunc(networks, func(n Network) bool { return req.Default == "" || n.Name == req.Default })
	if i < 0 {
		return Location{}, fmt.Errorf("%w: this node does not take part in %.64q", errdefs.ErrNoNetwork, req.Default)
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
	purpose  Purpose
}

func (l locator) locate(ctx context.Context, target string) (Location, error) {
	author, _, _ := strings.Cut(strings.ToLower(target), "/")
	_, isDigest := image.BareDigest(target)
	_, pin, _ := strings.Cut(target, "@")
	_, isPinned := image.BareDigest(pin)
	switch {
	case len(l.networks) == 1 || target == "":
		return Location{}, nil
	case isDigest || metainfo.IsMagnet(target):
		return l.locateImage(ctx, target)
	case isAuthorID(author):
		return l.locateID(author, func(x Index) (bool, error) { return x.HasAuthor(ctx, author) })
	case l.purpose == ToTalk && !strings.ContainsAny(target, "/:"):
		return l.locateID(target, func(x Index) (bool, error) { return x.HasThread(ctx, target) })
	case l.purpose == ToRevoke && isPinned:
		return l.locateImage(ctx, pin)
	case l.purpose == ToSign && !l.fallback.Private:
		return l.locatePushed(ctx, target)
	}
	return Location{}, nil
}

func isAuthorID(s string) bool {
	_, _, _, isShort := typed.ShortID(s)
	_, err := ledger.ParseAuthorID(s)
	return isShort || err == nil
}

// locatePushed finds the network of an image that was pushed as name to the local registry of the open network.
// Pushing does not make an image public, so the user may have published it in a private network. The result then
// identifies the image by digest, because name may mean another image there.
func (l locator) locatePushed(ctx context.Context, name string) (Location, error) {
	d, err := l.fallback.Index.Unreleased(ctx, name)
	if d == "" || err != nil {
		return Location{}, err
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
	case l.purpose == ToRevoke && p.Signed, l.purpose == ToRemove && p.Listed:
		return exact
	case p.Released:
		return logged
	case l.purpose == ToSign && !n.Private: // being on the disk does not make an image public
		return unknown
	case p.Stored || p.Listed:
		return stored
	}
	return unknown
}

func (l locator) locateImage(ctx context.Context, id string) (Location, error) {
	names, err := l.best(func(n Network) (rank, error) {
		p, err := n.Index.Image(ctx, id)
		return l.rankOf(n, p), err
	})
	if len(names) == 0 {
		return Location{}, err
	}
	i := slices.Index(names, l.fallback.Name)
	if i < 0 && len(names) > 1 && l.purpose != ToRead {
		return Location{}, ambiguous(id, names)
	}
	i = max(i, 0)
	return Location{Network: names[i], Also: slices.Concat(names[:i], names[i+1:])}, nil
}

// locateID returns the network that has the author or discussion thread id; has tests one network. An author or thread
// exists in only one network, so id is ambiguous if two networks match.
func (l locator) locateID(id string, has func(Index) (bool, error)) (Location, error) {
	names, err := l.best(func(n Network) (rank, error) {
		if ok, err := has(n.Index); !ok {
			return unknown, err
		}
		return logged, nil
	})
	switch len(names) {
	case 0:
		return Location{}, err
	case 1:
		return Location{Network: names[0]}, nil
	}
	return Location{}, ambiguous(id, names)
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
	if unopened != nil && top < logged && l.purpose == ToSign {
		return nil, fmt.Errorf("cannot check whether it is private, so choose a network with --network: %w", unopened)
	}
	return names, nil
}

func ambiguous(id string, networks []string) error {
	return fmt.Errorf("%w: %.100s is in the networks %s; choose one with --network",
		errdefs.ErrBadRequest, id, strings.Join(networks, " and "))
}
