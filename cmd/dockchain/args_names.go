package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/typed"
)

// People type names as they see or remember them: with the id that search cut short, or without
// an author. Commands put the full name in their place before they do anything else, so that
// the short one gets into no request, file or log.

var (
	// errAmbiguousName: others may have made an id or a name that looks like the one that is meant.
	errAmbiguousName = errors.New("is ambiguous")
	// errUnknownAuthor: nobody is there to say whether the only image of a name is the one that is meant.
	errUnknownAuthor = errors.New("someone you do not know")
	// errFetchDeclined: somebody was there, and said no.
	errFetchDeclined = errors.New("nothing was fetched")
)

// nameError is one of these, with what to type instead.
type nameError struct {
	error
	hint string
}

func (e *nameError) Unwrap() error { return e.error }

// nameKind tells how an argument of a command may be cut short.
type nameKind int

const (
	plainName   nameKind = iota // not at all
	shortAuthor                 // an author by a short id, alone or as part of a name
	shortImage                  // an image by the short id of its author
	bareImage                   // also without its author
	bareFetched                 // and the command fetches it, so that a stranger's is asked about
	shortEither                 // an image as bareImage, with a tag, or an author by a short id
)

// nameArgs are the arguments of commands that are names, by position; the last holds for all
// after it. Where a bare name has another meaning it keeps that: verify has Docker's images,
// endorse and attest have those of Docker Hub. fetch reads its own, with the node that it needs.
func nameArgs() map[string][]nameKind {
	return map[string][]nameKind{
		"show": {bareImage}, "rm": {bareImage}, "verify": {shortImage}, "pin": {bareFetched}, "preheat": {bareFetched}, "unpin": {bareImage}, "fetches stop": {bareImage},
		"endorse": {shortImage}, "attest": {shortImage}, "revoke": {shortImage}, "accept": {shortImage},
		"ledger prove": {bareImage}, "ledger log": {shortAuthor}, "ledger show": {shortAuthor, plainName}, "ledger export": {shortAuthor, plainName},
		"witness check": {shortEither}, "author show": {shortAuthor}, "standing": {shortAuthor}, "vouch": {shortAuthor}, "judgement": {shortAuthor},
		"alias add": {plainName, shortAuthor}, "search": {shortAuthor}, "transfer": {shortAuthor},
		"trust add": {plainName, shortAuthor}, "trust rm": {plainName, shortAuthor},
		"trust require": {plainName, shortAuthor}, "trust unrequire": {shortAuthor},
		"block": {shortAuthor}, "unblock": {shortAuthor}, "diff": {shortAuthor}, "rebuild": {shortAuthor},
		"save": {shortAuthor, plainName}, "talk": {shortAuthor, plainName}, "open": {shortAuthor, plainName},
		"disclose": {shortAuthor, plainName}, "ledger verify": {plainName, shortAuthor}, "top": {shortAuthor},
		"stats": {shortAuthor}, "stats star": {shortAuthor}, "stats unstar": {shortAuthor}, "repo show": {shortAuthor},
		"news": {plainName}, "journal": {plainName}, "journal prove": {plainName},
	}
}

// acceptShortNames has these commands take them, also for flags that name an author.
func (g *global) acceptShortNames(root *cobra.Command) {
	for path, kinds := range nameArgs() {
		cmd, _, err := root.Find(strings.Fields(path))
		if err != nil {
			panic("no command " + path)
		}
		run := cmd.RunE
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			for i := range args {
				full, err := g.expandArg(cmd.Context(), kinds[min(i, len(kinds)-1)], args[i])
				if err != nil {
					return err
				}
				args[i] = full
			}
			if err := g.expandFlags(cmd); err != nil {
				return err
			}
			return run(cmd, args)
		}
	}
}

// expandNameLocally gives the full name for what was typed, by the running node or the data directory.
// Where neither can be asked, the command says so better.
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

// mayBeShort tells without a node whether a name may be a short one.
func (kind nameKind) mayBeShort(name string) bool {
	author, _, several := strings.Cut(typed.Word(name), "/")
	_, _, _, short := typed.ShortID(author)
	switch kind {
	case plainName:
		return false
	case shortAuthor:
		return short
	case shortEither:
		return short || !several && strings.Contains(name, ":") && isBare(name)
	}
	return short && several || !several && kind != shortImage && isBare(name)
}

// isBare tells an image's name without an author from a link, a file and what publish takes.
func isBare(name string) bool {
	name = strings.ToLower(typed.Word(name))
	return isInEngine(name) && !strings.HasPrefix(name, "docker-daemon:") && !strings.HasPrefix(name, "magnet:") && !strings.HasSuffix(name, ".torrent")
}

// expandName gives the full name for a short one, and any other as it is.
func (g *global) expandName(ctx context.Context, c *api.Client, kind nameKind, name string) (string, error) {
	if !kind.mayBeShort(name) {
		return name, nil
	}
	var found []api.FullName
	var err error
	if kind == shortAuthor || kind == shortEither && !strings.ContainsAny(name, "/:") {
		found, err = c.FullAuthors(ctx, name)
	} else {
		found, err = c.FullImages(ctx, name, kind == bareFetched)
	}
	switch {
	case errors.Is(err, api.ErrBadRequest): // an older node, which takes full names alone
		return name, nil
	case err != nil:
		return "", err
	case len(found) == 0 && kind == bareFetched && !strings.ContainsAny(name, "/:@"):
		return name + ":latest", nil // Docker Hub's, as for docker pull
	case len(found) == 0:
		return name, nil
	case len(found) > 1:
		return "", g.reportAmbiguous(name, found)
	}
	if kind == bareFetched && !found[0].Known && !strings.Contains(name, "/") {
		return found[0].Name, g.confirmUnknownAuthor(name, found[0])
	}
	return found[0].Name, nil
}

// reportAmbiguous lists what a name may mean, beside the error.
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

// confirmUnknownAuthor asks whether an image is meant that somebody unknown released under a name.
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

// abbreviateID writes an author id without its middle, as people can type it.
func abbreviateID(id string) string {
	if len(id) < 20 {
		return id
	}
	return id[:8] + "…" + id[len(id)-4:]
}
