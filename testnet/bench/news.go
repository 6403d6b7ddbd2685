package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
)

const (
	// newsImages sets how many releases the notification benchmark pins: one in every newsImages.
	newsImages = 10
	// statuses is how many requests for the node's status are timed for one sample. The fastest counts.
	statuses = 50
)

// newsRows returns the benchmark rows for the cost of notifications about pinned images (--news). They compare a node
// with many pins with the feature on and off.
func newsRows() []plannedRow {
	row := func(name, what, unit string, bound float64) plannedRow {
		return plannedRow{
			name: "news/" + name, what: what, unit: unit, ours: "news/local/" + name, digits: 2,
			who: "run --news off", peer: "news/off/" + name, aim: &aim{ratio: true, bound: bound},
		}
	}
	return []plannedRow{
		row("status", "status with -entries releases, of which a tenth are images that are pinned, fastest of 50", elapsed, 1.1),
		row("entries", "taking -entries releases into the index", seconds, 1.05),
	}
}

// news alternately measures a node with --news off and with --news local.
func (r *rig) news(ctx context.Context, s series) (err error) {
	const name = "news"
	home := filepath.Join(r.dir, name)
	if err := r.prefillReleases(ctx, home); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(home)) }()
	if err := pinSome(filepath.Join(home, "data", "db")); err != nil {
		return err
	}
	for round := range r.rounds + 1 { // round 0 does one-time setup and is not recorded
		for _, from := range []string{"off", "local"} {
			status, entries, err := r.newsFrom(ctx, name, from)
			if err != nil {
				return err
			}
			r.logf("--news %s: status %.2f ms, all entries %.2f s", from, status, entries)
			if round > 0 {
				s.add("news/"+from+"/status", status)
				s.add("news/"+from+"/entries", entries)
			}
		}
	}
	return nil
}

func (r *rig) newsFrom(ctx context.Context, name, from string) (status, entries float64, err error) {
	n, err := r.startNode(ctx, name, "--news", from)
	if err != nil {
		return 0, 0, err
	}
	err = await(ctx, n.process, func() (bool, error) {
		st, err := n.Status(ctx)
		return st.Releases >= r.entries && (from == "off" || st.News != nil && st.News.Kinds[api.NewsNewer] > 0), err
	})
	if err != nil {
		return 0, 0, n.failure(err)
	}
	for range statuses { // keep the fastest, which had the least interference
		began := time.Now()
		if _, err := n.Status(ctx); err != nil {
			return 0, 0, n.failure(err)
		}
		if took := milliseconds(time.Since(began)); status == 0 || took < status {
			status = took
		}
	}
	began := time.Now()
	if _, err := n.RebuildIndex(ctx, nil); err != nil {
		return 0, 0, n.failure(err)
	}
	return status, time.Since(began).Seconds(), r.stopNode(n)
}

// pinSome pins one in every newsImages of the releases in the database at dir.
func pinSome(dir string) (err error) {
	st, err := store.OpenSmall(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	l := ledger.New(st.Ledgers(), "")
	for after := ledger.AuthorID(""); ; {
		heads, err := l.Heads(after, 1000)
		if err != nil || len(heads) == 0 {
			return err
		}
		for _, h := range heads {
			after = h.Author
			tags, err := l.Tags(h.Author, "app", "", releasesOfEach)
			if err == nil {
				err = st.Storage().Update(func(tx kv.Txn) error { return pinTags(tx, h.Author, tags) })
			}
			if err != nil {
				return fmt.Errorf("pinning images of %s: %w", h.Author, err)
			}
		}
	}
}

// pin mirrors the node's database record of a pinned image. It omits the infohash, so that the node does not try to
// download the image, which would dominate the measurement.
type pin struct {
	Digest digest.Digest   `json:"digest"`
	Author ledger.AuthorID `json:"author"`
	Name   string          `json:"name"`
	Size   int64           `json:"size"`
	Added  time.Time       `json:"added"`
}

func pinTags(tx kv.Txn, author ledger.AuthorID, tags []ledger.Tag) error {
	for _, tag := range tags {
		n, err := strconv.Atoi(strings.TrimPrefix(tag.Name, "1."))
		if err != nil || n%newsImages != 0 {
			continue
		}
		r := ledgertest.Release("app", tag.Name, n)
		b, err := json.Marshal(pin{r.Image.Digest, author, "app:" + tag.Name, r.Size, r.Created})
		if err != nil {
			return err
		}
		if err := tx.Set("pin/"+r.Image.Digest.String(), b); err != nil {
			return err
		}
	}
	return nil
}
