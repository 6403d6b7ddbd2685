package main

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/store"
)

// yearsCache names the cached histories. Change its number when you change what is generated.
const yearsCache = "years-1"

// A history is a directory with a stopped keeper's data, the key for its author's jobs, and a copy of the log.
type history struct {
	dir     string
	commits int
}

func (h history) dataDir() string { return filepath.Join(h.dir, "data") }
func (h history) keyFile() string { return filepath.Join(h.dir, "ci.key") }
func (h history) logFile() string { return filepath.Join(h.dir, "log.gob") }

// A savedLog is the content of a history's logFile.
type savedLog struct {
	Network string
	Head    ledger.Head
	Leaves  [][]byte
}

// cachedHistory returns the history with that many releases, which it creates on first use.
func (r *rig) cachedHistory(ctx context.Context, releases int) (history, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return history{}, err
	}
	h := history{
		dir:     filepath.Join(cache, "dockchain-bench", yearsCache, strconv.Itoa(releases)),
		commits: releases / releasesPerCommit,
	}
	if _, err := os.Stat(h.dir); !errors.Is(err, fs.ErrNotExist) {
		return h, err
	}
	r.logf("creating %s", h.dir)
	part := history{h.dir + ".part", h.commits}
	if err := os.RemoveAll(part.dir); err != nil {
		return h, err
	}
	err = r.inYearsLab(r.binary, part, func(l *yearsLab) error {
		if err := l.setUpKeeper(ctx); err != nil {
			return err
		}
		if err := part.generate(ctx); err != nil {
			return err
		}
		r.logf("indexing %s", h.dir)
		return l.warmUp(ctx, part.dir)
	})
	if err != nil {
		return h, err
	}
	return h, errors.Join(os.RemoveAll(filepath.Join(part.dataDir(), "db", "reserve")), os.Rename(part.dir, h.dir))
}

// setUpKeeper follows docs/publish-from-ci.md, up to the first job.
func (l *yearsLab) setUpKeeper(ctx context.Context) error {
	keeper, err := l.rig.runIsolated(ctx, l.server, l.history.dir)
	if err != nil {
		return err
	}
	defer l.stop(keeper)
	laptop, laptopHome := l.newMachine(), filepath.Join(l.dir, "laptop")
	author := l.dockchain(ctx, laptop, laptopHome, "author", "create", "-o", "name").output
	l.dockchain(ctx, l.server, keeper.home, "trust", "add", "alice", author)
	l.dockchain(ctx, l.server, keeper.home, "pin", "--follow", "alice/*")
	key := l.dockchain(ctx, laptop, laptopHome, "author", "ci-key", "--keeper", l.server.Addr.String()).output
	l.check(os.WriteFile(l.history.keyFile(), []byte(key), 0o600))
	l.publish(ctx, laptop, newCommit(0))
	return l.err
}

// generate writes all commits but the first, and the logFile.
func (h history) generate(ctx context.Context) (err error) {
	text, err1 := os.ReadFile(h.keyFile())
	ci, err2 := keeper.ParseCIKey(string(text))
	key, err3 := ledger.ParsePrivate([]byte(ci.SigningKey))
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	db, err := store.OpenSmall(filepath.Join(h.dataDir(), "db"), slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	logs, author := ledger.New(db.Ledgers(), ci.Network), ledger.AuthorIDOf(ci.FirstEntry)
	w := historyWriter{dir: h.dataDir(), store: db, ledger: logs, author: author, key: key}
	if err := w.write(ctx, h.commits); err != nil {
		return err
	}
	head, err1 := logs.Head(author)
	leaves, err2 := logs.Leaves(author, 0, head.Size)
	f, err := os.Create(h.logFile())
	if err != nil {
		return err
	}
	return errors.Join(err1, err2, gob.NewEncoder(f).Encode(savedLog{ci.Network, head, leaves}), f.Close())
}

// copyTo gives the node in home a copy of the keeper's data. Blobs never change, so it links them where it can.
func (h history) copyTo(ctx context.Context, home string) error {
	to := filepath.Join(home, "data")
	entries, err := os.ReadDir(h.dataDir())
	if err := errors.Join(err, os.MkdirAll(to, 0o700)); err != nil {
		return err
	}
	linkErr := os.Link(h.keyFile(), filepath.Join(home, "ci.key"))
	for _, e := range entries {
		flags := "-a"
		if e.Name() == "blobs" && linkErr == nil {
			flags = "-al"
		}
		out, err := exec.CommandContext(ctx, "cp", flags, filepath.Join(h.dataDir(), e.Name()), to).CombinedOutput()
		if err != nil {
			return fmt.Errorf("copying the history: %w: %s", err, out)
		}
	}
	return nil
}

// postponeScrub records that the weekly check of all blobs has just ended. It would otherwise begin during a round.
func postponeScrub(dataDir string) error {
	db, err := store.OpenSmall(filepath.Join(dataDir, "db"), slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	progress := fmt.Appendf(nil, `{"finished":%q}`, time.Now().Format(time.RFC3339))
	return errors.Join(db.Storage().Update(func(tx kv.Txn) error { return tx.Set("scrub", progress) }), db.Close())
}

// entries returns the length of the log: its first entry, the releases and the revocations.
func (h history) entries() int {
	return 1 + h.commits*releasesPerCommit + (h.commits-yearsRepos+revokeInterval-1)/revokeInterval
}

// replay returns the CPU seconds for each entry that a ledger in memory needs to verify the log.
func (h history) replay(ctx context.Context) (float64, error) {
	f, err := os.Open(h.logFile())
	if err != nil {
		return 0, err
	}
	var log savedLog
	if err := errors.Join(gob.NewDecoder(f).Decode(&log), f.Close()); err != nil {
		return 0, err
	}
	runtime.GC()
	before, err1 := ownCPU()
	_, err = ledger.New(ledger.NewMem(), log.Network).Extend(ctx, log.Head.Author, 0, log.Leaves, log.Head.Checkpoint)
	after, err2 := ownCPU()
	return (after - before).Seconds() / float64(len(log.Leaves)), errors.Join(err, err1, err2)
}
