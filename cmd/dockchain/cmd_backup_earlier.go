package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/upkeep/backup"
)

// keptTimeFormat is the format of the time in the name of a kept backup.
const keptTimeFormat = "20060102-150405"

// keepEarlierBackup renames file if it has something that the node has lost, so that the backup s does not replace it.
func (g *global) keepEarlierBackup(
	ctx context.Context, file, passphrase string, s backup.Summary, lost *health.LostBlobs,
) error {
	s.Lost = lost
	if err := g.keepBackupFromBefore(s.LostAt, file); err != nil {
		return err
	}
	if !pathExists(file) || !mayHaveLostBlobs(ctx, file, passphrase, s) {
		return nil
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	base := file + ".before-loss-" + s.Made.Format(keptTimeFormat)
	kept := base
	for i := 2; pathExists(kept); i++ {
		kept = fmt.Sprintf("%s-%d", base, i)
	}
	g.warn("the previous backup may have the last copy of lost files; it is now %s", kept)
	return setAside(file, kept)
}

// lostBlobsOf returns the blobs that the node has lost, or nil if it reports none.
func lostBlobsOf(ctx context.Context, c *api.Client) (*health.LostBlobs, error) {
	lost, err := c.LostBlobs(ctx)
	if err != nil {
		return nil, fmt.Errorf("looking for lost files: %w", err)
	}
	if lost.Count == 0 {
		return nil, nil
	}
	return &lost, nil
}

// mayHaveLostBlobs reports whether the backup in file has a blob that s lists as lost, or cannot be read.
func mayHaveLostBlobs(ctx context.Context, file, passphrase string, s backup.Summary) bool {
	if s.Lost == nil {
		return false
	}
	f, err := os.Open(file)
	if err != nil {
		return true
	}
	defer f.Close()
	archive, err := backup.Unseal(f, passphrase)
	if err != nil {
		return true
	}
	isLost := map[digest.Digest]bool{}
	for _, b := range s.Lost.Blobs {
		isLost[b.Digest] = true
	}
	stopAtLost := func(d digest.Digest, _ int64, _ io.Reader) error {
		if isLost[d] {
			return errors.New("it has a lost blob")
		}
		return ctx.Err()
	}
	earlier, err := backup.ReadContent(archive, s.Author, backup.Visitor{Blob: stopAtLost})
	isListCut := s.Lost.Count > len(s.Lost.Blobs)
	return err != nil || (isListCut && earlier.Images && (earlier.Lost == nil || earlier.Lost.Sum != s.Lost.Sum))
}

// lostBlobsFix says how to get a network's lost blobs back. network is "" for the first one.
func lostBlobsFix(home, network string) string {
	command := "dockchain restore FILE --home " + quoteArg(home)
	if network != "" {
		command += " --network " + quoteArg(network)
	}
	if belongsToAnother(home) {
		command = "sudo " + command
	}
	return "stop the node, and take them from an earlier backup: " + command +
		". Or push, publish or fetch these images again, or remove them; dockchain gc --untagged removes pushes without a tag"
}

// keepBackupFromBefore renames file if it is older than a loss, so that a nightly backup does not replace it.
func (g *global) keepBackupFromBefore(lostAt time.Time, file string) error {
	if info, err := os.Stat(file); err != nil || !info.ModTime().Before(lostAt) {
		return nil //nolint:nilerr // there is no earlier backup
	}
	kept := file + ".before-repair-" + lostAt.Format(keptTimeFormat)
	if _, err := os.Lstat(kept); err == nil {
		return nil // the file server's clock is behind
	}
	g.warn("a repair or restore has left gaps that only the previous backup may fill; it is now %s", kept)
	return setAside(file, kept)
}

// setAside renames file durably, before the new backup takes its name.
func setAside(file, kept string) error {
	if err := os.Rename(file, kept); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(kept))
}
