package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

// Commands that remove an image, a pin or a fetch expand a short name among the things that they can remove. Other
// releases of that name do not make it ambiguous.

// hubLibrary is the namespace of Docker Hub's images whose names have no slash.
const hubLibrary = "docker.io/library/"

// A localEntry is an image on the disk, a pin, a followed name or a background fetch.
type localEntry struct {
	names  []string // a name that the user asked for comes first
	digest string
}

// narrow returns the expansions of name that an argument of this kind accepts. found has those that the node knows.
func (g *global) narrow(
	ctx context.Context, c *api.Client, kind nameKind, name string, found []api.FullName,
) ([]api.FullName, error) {
	if strings.HasPrefix(name, "sha256:") {
		return found, nil // a digest needs no listing
	}
	var entries []localEntry
	var err error
	switch kind {
	case bareShown:
		if len(found) > 0 && !slices.ContainsFunc(found, isOwnRelease) {
			if s, err := c.Show(ctx, name); err == nil && s.Cached != nil {
				return nil, nil
			}
		}
		return found, nil
	case bareStored:
		if g.stored == nil {
			g.stored, err = storedEntries(ctx, c, "")
		}
		entries = g.stored
	case barePinned:
		entries, err = pinnedEntries(ctx, c)
	case bareQueued:
		entries, err = queuedEntries(ctx, c)
	default:
		return found, nil
	}
	if err != nil {
		return nil, fmt.Errorf("looking up %s: %w", name, err)
	}
	return localMatches(name, found, entries), nil
}

func storedEntries(ctx context.Context, c *api.Client, kind string) (entries []localEntry, _ error) {
	here, err := allImages(ctx, c, kind)
	for _, i := range here.Images {
		entries = append(entries, localEntry{append([]string{i.Ref}, i.Names...), i.Digest})
	}
	return entries, err
}

func pinnedEntries(ctx context.Context, c *api.Client) (entries []localEntry, _ error) {
	all, err := c.Pins(ctx)
	for _, f := range all.Follows {
		entries = append(entries, localEntry{[]string{f.Name}, f.Digest})
	}
	for _, p := range all.Pins {
		names := append([]string{p.Follows, p.Ref}, strings.Split(p.Names, ",")...)
		entries = append(entries, localEntry{names, p.Digest})
	}
	return entries, err
}

func queuedEntries(ctx context.Context, c *api.Client) (entries []localEntry, _ error) {
	all, err := c.Fetches(ctx)
	for _, f := range all {
		entries = append(entries, localEntry{[]string{f.Target, f.Ref}, f.Digest})
	}
	return entries, err
}

// localMatches returns the names of the entries that short can mean. Docker Hub's image takes precedence over other
// authors' releases, but not over the user's own.
func localMatches(short string, found []api.FullName, entries []localEntry) (matches []api.FullName) {
	for _, e := range entries {
		if m, ok := e.match(short, found); ok && !slices.Contains(matches, m) {
			matches = append(matches, m)
		}
	}
	hub := slices.IndexFunc(matches, func(f api.FullName) bool { return strings.HasPrefix(f.Name, hubLibrary) })
	switch {
	case hub >= 0 && !slices.ContainsFunc(matches, isOwnRelease):
		return matches[hub : hub+1]
	case len(matches) > 0:
		return matches
	case len(found) == 1 || strings.Contains(short, "/"):
		return found // the node can say more about a full name, for example that the image is still being fetched
	}
	return nil
}

// match returns the first of e's names that short can mean. The others do not count, because anyone can publish the
// same bytes under the same name.
func (e localEntry) match(short string, found []api.FullName) (api.FullName, bool) {
	for _, name := range e.names {
		if i := slices.IndexFunc(found, func(f api.FullName) bool { return e.isCalled(name, f.Name) }); i >= 0 {
			return found[i], true
		}
		// found has a limited length, and lacks revoked releases and Docker Hub's images.
		author, _, _ := strings.Cut(name, "/")
		prefix := author + "/"
		if strings.HasPrefix(name, hubLibrary) {
			prefix = hubLibrary
		} else if author == "localhost" || strings.ContainsAny(author, ".:") {
			continue // may be a registry
		}
		if full := prefix + typed.Word(short); !strings.Contains(short, "/") && e.isCalled(name, full) {
			return api.FullName{Name: full}, true
		}
	}
	return api.FullName{}, false
}

// isCalled reports whether ref, AUTHOR/REPO[:TAG][@DIGEST], refers to e by the given one of its names.
func (e localEntry) isCalled(name, ref string) bool {
	tagged, digest, hasDigest := strings.Cut(ref, "@")
	repo, tag, _ := strings.Cut(tagged, ":")
	if hasDigest {
		return name == ref || (digest == e.digest && strings.HasPrefix(name, repo+":"))
	}
	return name == ref || name == repo+":"+cmp.Or(tag, "latest")
}
