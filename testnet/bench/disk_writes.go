package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	nethttp "net/http"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// bytesEach is the unit of rows that report bytes per operation.
	bytesEach = "bytes"
	// countedPulls is the number of pulls over which disk writes are measured.
	countedPulls = 8000
)

// writtenRows returns the benchmark rows for disk writes and database growth of a node that stores no new images.
func writtenRows() []plannedRow {
	return []plannedRow{
		{
			name: "registry/written-per-pull", what: "written to the disk for each GET of a manifest by tag, 16 clients, until it is counted", unit: bytesEach,
			ours: "registry/" + ours + "/written", who: debianRegistry + ", which counts none",
			peer: "registry/" + debianRegistry + "/written", aim: &aim{bound: 500},
		},
		{
			name: "store/month", what: "database after a month in which 20 peers were seen, and nothing else happened", unit: memory,
			ours: "ledger/" + loadMonth + "/size", digits: 1, aim: &aim{bound: 10},
		},
		{
			name: "store/month-of-images",
			what: fmt.Sprintf("database with %d images after a month in which %d of them were used every quarter of an hour, against before",
				monthImages, monthUsed), unit: times,
			ours: "ledger/" + loadMonth + "/growth", digits: 2, aim: &aim{bound: 2},
		},
	}
}

// pullWrites measures how many bytes dockchain and docker-registry write to disk per pull.
func (r *rig) pullWrites(ctx context.Context, s series) error {
	for round := range registryRounds {
		order := []string{ours, debianRegistry}
		for i := range order {
			who := order[(round+i)%len(order)]
			if err := r.pullWritesOf(ctx, who, s); err != nil {
				return fmt.Errorf("pulling from %s: %w", who, err)
			}
		}
	}
	return nil
}

func (r *rig) pullWritesOf(ctx context.Context, who string, s series) error {
	d, node, err := r.startRegistry(ctx, who)
	if err != nil {
		return err
	}
	defer d.remove()
	if err := r.fill(ctx, d, registryDataset{tags: 1}); err != nil {
		return d.failure(err)
	}
	counted := func() error { return nil }
	if node != nil {
		counted = func() error {
			_, err := node.Repositories(ctx, api.StatsRequest{})
			return err
		}
	}
	if err := counted(); err != nil {
		return err
	}
	before, err := d.written()
	if err != nil {
		return err
	}
	var g errgroup.Group
	for range loadClients {
		g.Go(func() error {
			for range countedPulls / loadClients {
				if err := askManifest(nethttp.MethodGet)(ctx, nethttp.DefaultClient, d.host); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := errors.Join(g.Wait(), counted()); err != nil {
		return d.failure(err)
	}
	after, err := d.written()
	if err != nil {
		return err
	}
	each := float64(after-before) / countedPulls
	s.add("registry/"+who+"/written", each)
	r.logf("%s: %.0f bytes written for a pull", who, each)
	return nil
}

// written returns how many bytes the process has written to disk, including dirty pages.
func (p *process) written() (int64, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", p.cmd.Process.Pid))
	if err != nil {
		return 0, err
	}
	for line := range bytes.Lines(b) {
		if rest, ok := bytes.CutPrefix(line, []byte("write_bytes: ")); ok {
			return strconv.ParseInt(string(bytes.TrimSpace(rest)), 10, 64)
		}
	}
	return 0, errors.New("/proc/PID/io has no write_bytes")
}

// Parameters of the benchmark that simulates a month of database growth. During it, quietPeers peers stay connected
// and occasionally serve torrent pieces.
const (
	quietDays  = 30
	quietPeers = 20
	// monthImages is the number of images on the node whose database growth is simulated. Of these, monthUsed are
	// pulled between two periodic database saves.
	monthImages = 10_000
	monthUsed   = 500
)

// month measures the database size after a simulated month of periodic saves, for an empty node and for a node with
// many images.
func month(ctx context.Context, dir string) (series, error) {
	_, quiet, err := monthOf(ctx, filepath.Join(dir, "quiet"), 0)
	if err != nil {
		return nil, err
	}
	before, after, err := monthOf(ctx, filepath.Join(dir, "images"), monthImages)
	return series{"size": {float64(quiet) / 1e6}, "growth": {float64(after) / float64(before)}}, err
}

func monthOf(ctx context.Context, dir string, images int) (before, after int64, err error) {
	st, err := store.OpenSmall(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	if err := holdImages(ctx, st, images); err != nil {
		return 0, 0, err
	}
	if err := st.Reclaim(ctx); err != nil {
		return 0, 0, err
	}
	if before, err = diskUsage(filepath.Join(dir, "records")); err != nil {
		return 0, 0, err
	}
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	book := reputation.New(reputation.Config{Now: func() time.Time { return now }})
	used := 0
	for end := now.AddDate(0, 0, quietDays); now.Before(end); now = now.Add(peers.FlushInterval) {
		err := st.Storage().Update(func(tx kv.Txn) error {
			for range min(images, monthUsed) {
				used = (used + 7919) % images
				if err := tx.Set("used/"+monthImage(used).String(), now.AppendFormat(nil, time.RFC3339)); err != nil {
					return err
				}
			}
			return nil
		})
		if err := errors.Join(err, simulateInterval(st, book, now), st.Reclaim(ctx)); err != nil {
			return 0, 0, err
		}
	}
	after, err = diskUsage(filepath.Join(dir, "records"))
	return before, after, err
}

func monthImage(i int) digest.Digest { return digest.FromString(strconv.Itoa(i)) }

// holdImages fills st with the records of n images that the node has published and stores.
func holdImages(ctx context.Context, st *store.Store, n int) error {
	if n == 0 {
		return nil
	}
	l := ledger.New(st.Ledgers(), benchNetwork)
	me, err := incept(ctx, l, 1)
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxConcurrency)
	for i := range n {
		g.Go(func() error {
			p, err := ledgertest.AppendRelease(ctx, l, me[0].id, me[0].key, ledgertest.Release("app", fmt.Sprintf("1.%d", i), i))
			if err != nil {
				return err
			}
			e, _, err := p.Verify()
			if err != nil {
				return err
			}
			r, info := e.Release, bytes.Repeat([]byte{byte(i)}, 300)
			root := ocispec.Descriptor{MediaType: r.Image.MediaType, Digest: monthImage(i), Size: r.Image.Size}
			return errors.Join(
				st.NoteReleases(e),
				st.PutHeld(store.Held{Infohash: r.Infohash, Root: root, Map: r.Torrents.Digest, Size: r.Size, Added: r.Created}),
				st.PutTorrent(store.Torrent{Infohash: r.Infohash, Info: info, Digest: root.Digest, Kind: store.ImageTorrent, Size: r.Size}),
			)
		})
	}
	return g.Wait()
}

// simulateInterval writes to st what a node saves periodically: peer addresses, peer reputation, and the storage used
// by each author's log. The values are made up.
func simulateInterval(st *store.Store, book *reputation.Book, now time.Time) error {
	usage := map[ledger.AuthorID]store.Usage{}
	var seen []store.Peer
	for i := range quietPeers {
		id := fmt.Sprintf("12D3KooWFCzdvvuQuevqo5j9AfW9Ji7bFtQDJzGHHHDYcrL3%04d", i)
		peer := reputation.Subject{Kind: reputation.Peer, ID: id}
		book.ObserveLatency(peer, time.Duration(i+1)*time.Millisecond)
		book.Observe(peer, reputation.Verified, int64(now.Unix()%1e6+1))
		usage[ledger.AuthorIDOf([]byte(id))] = store.Usage{Entries: now.Unix() % 1e6, Bytes: 1 << 20, WorkBits: 18, Since: now, Used: now}
		addr := fmt.Sprintf("/ip4/192.0.2.%d/tcp/4747", i)
		seen = append(seen, store.Peer{ID: id, Addrs: []string{addr, addr + "/ws"}, Seen: now})
	}
	return errors.Join(st.SavePeers(seen...), st.SaveReputation(book.Changed()), st.SaveUsage(usage))
}

// diskUsage returns the disk space allocated to dir and its contents, in bytes.
func diskUsage(dir string) (size int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, f fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := f.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a running node has deleted the file
		}
		if err != nil {
			return err
		}
		if s, ok := info.Sys().(*syscall.Stat_t); ok {
			size += s.Blocks * 512
		}
		return nil
	})
	return size, err
}
