package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

// Users type names as they see or remember them: with an author id abbreviated the way search prints it, or without an
// author. Commands expand such names first, so that no request, file or log contains a short name.

var (
	// errAmbiguousName means that a short name has several matches. Some may be deliberate lookalikes.
	errAmbiguousName = errors.New("is ambiguous")
	// errUnknownAuthor means that a name's only match is by an unknown author, and there is no terminal to confirm on.
	errUnknownAuthor = errors.New("someone you do not know")
	// errFetchDeclined means that the user declined to fetch an unknown author's image.
	errFetchDeclined = errors.New("nothing was fetched")
)

// nameError is an error with its own hint, usually what to type instead.
type nameError struct {
	error
	hint string
}

func (e *nameError) Unwrap() error { return e.error }

// nameKind describes the abbreviations that a command argument accepts.
type nameKind int

const (
	plainName   nameKind = iota // no abbreviations
	notAName                    // a path, number or setting, in which NETWORK/ has no meaning either
	shortAuthor                 // a short author id, alone or as part of a name
	shortImage                  // an image name with a short author id
	bareImage                   // an image name whose author id may be short or omitted
	bareFetched                 // an image to fetch, author optional; unknown authors need confirmation
	shortEither                 // an image name with a tag (author optional), or a short author id
	bareStored                  // like bareImage, among the images on this disk
	bareShown                   // like bareImage, but on a terminal a cached image precedes others' releases
	barePinned                  // like bareImage, among the pins and followed names
	bareQueued                  // like bareImage, among the background fetches
)

// acceptShortNames makes c expand abbreviated names in its arguments and flags before it runs.
func (g *global) acceptShortNames(c command) {
	run := c.RunE
	if run == nil {
		return
	}
	c.RunE = func(cmd *cobra.Command, args []string) (err error) {
		for i := range args {
			if args[i], err = g.expandArg(cmd.Context(), c.argKind(i), args[i]); err != nil {
				return err
			}
		}
		if err := g.expandFlags(cmd, c.nameFlags); err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// expandNameLocally expands a short name using the running node or the data directory. If neither is available, it
// returns name unchanged and leaves reporting the problem to the command.
func (g *global) expandNameLocally(ctx context.Context, kind nameKind, name string) (full string, err error) {
	full = name
	if !kind.mayBeShort(name) {
		return name, nil
	}
	_ = g.withData(ctx, func(c *api.Client) error {
		full, err = g.expandName(ctx, c, kind, name)
		return nil
	})
	return full, err
}

// mayBeShort reports, from syntax alone, whether name could be an abbreviation of this kind.
func (kind nameKind) mayBeShort(name string) bool {
	author, _, several := strings.Cut(typed.Word(name), "/")
	_, _, _, short := typed.ShortID(author)
	switch kind {
	case plainName, notAName:
		return false
	case shortAuthor:
		return short
	case shortEither:
		return short || (!several && strings.Contains(name, ":") && isBare(name))
	}
	return (short && several) || (!several && kind != shortImage && isBare(name))
}

// isBare reports whether name is a plain image name, rather than a magnet link, a .torrent file or a source with a
// transport prefix such as oci:.
func isBare(name string) bool {
	name = strings.ToLower(typed.Word(name))
	return isInEngine(name) && !strings.HasPrefix(name, "docker-daemon:") && !isLink(name) && !strings.HasSuffix(name, ".torrent")
}

// expandName asks the node to complete a name whose author id is abbreviated or omitted. Other names are returned
// unchanged.
func (g *global) expandName(ctx context.Context, c *api.Client, kind nameKind, name string) (string, error) {
	if !kind.mayBeShort(name) {
		return name, nil
	}
	var found []api.FullName
	var err error
	if kind == shortAuthor || (kind == shortEither && !strings.ContainsAny(name, "/:")) {
		found, err = c.FullAuthors(ctx, name)
	} else {
		found, err = c.FullImages(ctx, name, kind == bareFetched)
	}
	if err != nil {
		return "", err
	}
	if kind == bareShown && !g.ui.isTableOnTerminal() {
		kind = bareImage // a pull must not change what a script's name means
	}
	if found, err = g.narrow(ctx, c, kind, name, found); err != nil {
		return "", err
	}
	own := slices.IndexFunc(found, isOwnRelease)
	switch {
	case len(found) == 0 && kind == bareFetched && !strings.ContainsAny(name, "/:@"):
		return name + ":latest", nil // a Docker Hub image, as with docker pull
	case len(found) == 0:
		return name, nil
	case len(found) > 1 && own >= 0 && !strings.Contains(name, "/"): // a short id may well mean the other author
		g.ui.note("%s matches several names. Using your own, %s.", name, found[own].Name)
		return found[own].Name, nil
	case len(found) > 1:
		return "", g.reportAmbiguous(name, found)
	}
	if kind == bareFetched && !found[0].Known && !strings.Contains(name, "/") {
		return found[0].Name, g.confirmUnknownAuthor(name, found[0])
	}
	return found[0].Name, nil
}

func isOwnRelease(f api.FullName) bool { return strings.HasPrefix(f.Name, "me/") }

// reportAmbiguous prints the matches for name on stderr, and returns an error that wraps errAmbiguousName.
func (g *global) reportAmbiguous(name string, found []api.FullName) error {
	v := view{header: []string{"NAME", "STANDING"}}
	for _, f := range found {
		v.rows = append(v.rows, []string{f.Name, f.Standing.String()})
	}
	if err := (&ui{out: g.ui.err, err: g.ui.err, format: formatTable, now: g.ui.now}).print(v); err != nil {
		return err
	}
	return &nameError{fmt.Errorf("%s %w: it matches %d names", name, errAmbiguousName, len(found)), "type the full name of the one you mean, as listed above"}
}

// confirmUnknownAuthor asks the user whether to fetch f, the only match for name, from an unknown author. It returns
// an error unless the user agrees.
func (g *global) confirmUnknownAuthor(name string, f api.FullName) error {
	if !isInteractive() {
		return &nameError{
			fmt.Errorf("%s is by %s, %w", name, f.Author, errUnknownAuthor),
			"use the full name to fetch it: " + f.Name,
		}
	}
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("asking you whether to fetch %s: %w", f.Name, err)
	}
	defer tty.Close()
	if !promptYesNo(tty, fmt.Sprintf("%s is by %s, someone you do not know. Fetch it?", name, abbreviateID(f.Author))) {
		return errFetchDeclined
	}
	return nil
}

// abbreviateID replaces the middle of an author id with an ellipsis. Commands accept the result as input.
func abbreviateID(id string) string {
	if len(id) < 20 {
		return id
	}
	return id[:8] + "…" + id[len(id)-4:]
}
