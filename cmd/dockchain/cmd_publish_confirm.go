package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/engine"
)

const publicNetwork = "public"

// warnPublic says before the first release of a data directory who will see it.
func (g *global) warnPublic(ctx context.Context, c *api.Client, name string) (told bool, err error) {
	if first, err := isFirstPublicRelease(ctx, c); err != nil || !first {
		return false, err
	}
	g.ui.note("%s becomes public: everybody can see this name, your author id and everything in the image.", strings.TrimPrefix(name, "me/"))
	g.ui.note("You cannot undo this: your log keeps every entry, and dockchain revoke only warns others.")
	g.ui.note("To share with a few people only, found a private network: dockchain network create NAME")
	return true, nil
}

// isFirstPublicRelease tells whether the next release is the first one, and for everybody to see.
func isFirstPublicRelease(ctx context.Context, c *api.Client) (bool, error) {
	if released, err := hasLogEntry(ctx, c, func(e api.LogEntry) bool { return e.Type == "release" }); released || err != nil {
		return false, err
	}
	s, err := c.Status(ctx)
	return err == nil && s.Network == publicNetwork, err
}

// confirmPublish has whoever sits at a terminal agree before the first time, and tells others.
func (o *publishOptions) confirmPublish(ctx context.Context, g *global, c *api.Client, name, source string) error {
	if !isTerminal(os.Stdin) || !isTerminal(os.Stdout) {
		_, err := g.warnPublic(ctx, c, name)
		return err
	}
	first, err := isFirstPublicRelease(ctx, c)
	if err != nil || !first || o.yes {
		return err
	}
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("asking you whether to publish: %w", err)
	}
	defer tty.Close()
	what := strings.TrimPrefix(name, "me/")
	if size := estimateSize(ctx, c, source); size > 0 {
		what += ", " + units.Bytes(size) + ","
	}
	if !promptYesNo(tty, sanitize(what)+" becomes public under your name, for good. Publish?") {
		return errNotPublished
	}
	return nil
}

// estimateSize is that of an image before it is read, 0 where that takes more than a question.
func estimateSize(ctx context.Context, c *api.Client, source string) int64 {
	if digest, ok := strings.CutPrefix(source, "blobs:"); ok {
		shown, err := c.Show(ctx, digest)
		if err != nil {
			return 0
		}
		return shown.Size
	}
	if !isInEngine(source) {
		return 0
	}
	e, err := engine.Open(ctx)
	if err != nil {
		return 0
	}
	defer e.Close()
	img, err := e.Image(ctx, strings.TrimPrefix(source, "docker-daemon:"))
	if err != nil {
		return 0
	}
	return img.Size
}

var errNotPublished = errors.New("nothing was published")

// hasLogEntry looks for an entry in the log of the node's author.
func hasLogEntry(ctx context.Context, c *api.Client, is func(api.LogEntry) bool) (bool, error) {
	for from := uint64(0); ; {
		log, err := c.Log(ctx, api.LogRequest{Author: "me", From: &from, Limit: 100})
		if errors.Is(err, api.ErrNotFound) { // several people have yet to begin it
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("reading your log: %w", err)
		}
		for _, e := range log.Entries {
			if is(e) {
				return true, nil
			}
		}
		if from += uint64(len(log.Entries)); len(log.Entries) == 0 || from >= log.Size {
			return false, nil
		}
	}
}
