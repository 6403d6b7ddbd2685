package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
)

const (
	// idleDuration is how long a node is left alone before its memory is read.
	idleDuration = 5 * time.Second
	// idleNodes is the number of idle nodes whose memory is measured.
	idleNodes = 3
	// firstPieceRuns is the number of fetches for each time-to-first-piece row.
	firstPieceRuns = 9
	// smallImage is the size in bytes of the image that is fetched to measure the time until the first torrent piece.
	smallImage = 1 << 20
)

// idle measures the resident memory of nodes that have a peer and nothing to do.
func (r *rig) idle(ctx context.Context, s series) error {
	var join []string
	for i := range idleNodes {
		n, err := r.startNode(ctx, fmt.Sprintf("idle%d", i), join...)
		if err != nil {
			return err
		}
		defer n.remove()
		join = []string{"--bootstrap", n.addresses.Peer[0]}
		if !retry.Sleep(ctx, idleDuration) {
			return ctx.Err()
		}
		rss, err := n.statusBytes("VmRSS")
		if err != nil {
			return err
		}
		s.add("idle/rss", float64(rss)/1e6)
		r.logf("idle node: %.0f MB", float64(rss)/1e6)
	}
	return nil
}

// firstPieces measures the time from requesting a magnet link to the first verified piece, on nodes that know the
// publisher only from the link and on a node that is already connected.
func (r *rig) firstPieces(ctx context.Context, s series) error {
	from, err := r.startNode(ctx, "publisher")
	if err != nil {
		return err
	}
	defer from.remove()
	connected, err := r.startNode(ctx, "connected", "--bootstrap", from.addresses.Peer[0])
	if err != nil {
		return err
	}
	defer connected.remove()
	err = await(ctx, connected.process, func() (bool, error) {
		st, err := connected.Status(ctx)
		return st.Peers > 0, err
	})
	if err != nil {
		return err
	}
	for i := range firstPieceRuns {
		magnet, err := r.publishSmall(ctx, from, i)
		if err != nil {
			return err
		}
		first, _, err := firstPiece(ctx, connected, magnet)
		if err != nil {
			return connected.failure(err)
		}
		s.add("first/connected", first)
		if err := r.firstPieceByLink(ctx, magnet, i, s); err != nil {
			return err
		}
		r.logf("first piece %d of %d: connected %.1f ms, by link %.1f ms", i+1, firstPieceRuns, first, s["first/link"][i])
	}
	return nil
}

func (r *rig) publishSmall(ctx context.Context, n *nodeProcess, i int) (string, error) {
	img, err := makeImage(filepath.Join(r.dir, fmt.Sprintf("small%d", i)), oneLayer, smallImage)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(img.path)
	p, err := n.Publish(ctx, api.PublishRequest{Source: "oci:" + img.path, As: fmt.Sprintf("me/small:%d", i)}, nil)
	if err != nil {
		return "", n.failure(err)
	}
	return p.Magnet, nil
}

// firstPieceByLink fetches magnet on a new node that has no peers. It adds to s the times until the first torrent
// piece and until completion. i makes the node's name unique.
func (r *rig) firstPieceByLink(ctx context.Context, magnet string, i int, s series) error {
	n, err := r.startNode(ctx, fmt.Sprintf("fetcher%d", i))
	if err != nil {
		return err
	}
	defer n.remove()
	first, whole, err := firstPiece(ctx, n, magnet)
	if err != nil {
		return n.failure(err)
	}
	s.add("first/link", first)
	s.add("first/whole", whole)
	return nil
}

// firstPiece fetches magnet on n. It returns the milliseconds until the first verified layer bytes, and until the
// fetch completes.
func firstPiece(ctx context.Context, n *nodeProcess, magnet string) (first, whole float64, err error) {
	start := time.Now()
	since := func() float64 { return float64(time.Since(start).Microseconds()) / 1000 }
	_, err = n.Fetch(ctx, api.FetchRequest{Target: magnet}, func(p api.Progress) {
		if first == 0 && p.Step == "fetch" && p.Total == smallImage && p.Done > 0 {
			first = since()
		}
	})
	whole = since()
	if first == 0 {
		first = whole
	}
	return first, whole, err
}
