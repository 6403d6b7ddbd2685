package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upkeep/backup"
)

// explainRefusal adds to refusal why a backup gave nothing to a directory with data. cause is nil if the backup was read
// to its end. about describes the backup, if that much could be read.
//
// The refusal's own hint is to move the directory away. That gives up its data, so it is only for a sound backup.
func (g *global) explainRefusal(ctx context.Context, refusal, cause error, about backup.About) error {
	useless := errors.New("the backup has no file that this node has lost")
	if !about.Images {
		useless = fmt.Errorf("%w, and was made without images", useless)
	}
	err := fmt.Errorf("%w: %v", refusal, cmp.Or(cause, useless))
	if text := hint(cause); text != "" {
		return &nameError{err, text}
	}
	own := g.contentsOfHome(ctx)
	if isForeign := about.Author != "" && own.author != "" && about.Author != own.author; cause != nil && !isForeign {
		return &nameError{err, "check the backup and the free space, and repeat the command"}
	}
	g.warnBeforeMove(own)
	return err
}

// homeContents is what a user would give up by moving the data directory away.
type homeContents struct {
	author    string // "" if the database cannot be read
	hasSigned bool
	hasImages bool
}

func (g *global) contentsOfHome(ctx context.Context) (own homeContents) {
	if !hasRecords(g.home) { // opening would create a database
		return own
	}
	read := func(c *api.Client) error {
		a, err := c.Author(ctx, "me")
		own.author, own.hasSigned = a.Author, a.Size > 1 // a log's first entry only names its keys
		s, statusErr := c.Status(ctx)
		own.hasImages = s.Images > 0 || s.StoredImages > 0
		return errors.Join(err, statusErr)
	}
	if err := g.offline("", 0, read); errors.Is(err, store.ErrLocked) {
		_ = g.withData(ctx, read) // the result only adds to an error message
	}
	return own
}

func hasRecords(home string) bool { return !filesys.IsEmpty(filepath.Join(home, "db", "records")) }

// warnBeforeMove precedes the hint to move the data directory away.
func (g *global) warnBeforeMove(own homeContents) {
	const advice = "If you move it away, this node no longer has them, so do not delete it"
	switch {
	case own.hasSigned:
		g.warn("%s has releases of its own or other signed entries, and their keys. %s", g.home, advice)
	case own.hasImages:
		g.warn("%s has images, of which some may exist nowhere else. %s", g.home, advice)
	case own.author == "" && pathExists(filepath.Join(g.home, "author")):
		g.warn("%s has keys that may have signed releases. %s", g.home, advice)
	}
}
