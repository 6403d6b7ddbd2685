package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	// siteNodes is the number of peers that connect to a node at once from one IP address.
	siteNodes = 100
	// siteStays is how long each peer in the connection capacity benchmark waits before checking that it is still
	// connected.
	siteStays = 5 * time.Second
	// ownedImages is the number of images that one node announces in the DHT. Each has keysOfImage keys: one for the
	// image and one for each large layer.
	ownedImages, keysOfImage = 10_000, 5
	// imagesAtOnce is the number of concurrent DHT lookups.
	imagesAtOnce = 16
)

// sizeRows returns the benchmark rows for how many peers and DHT announcements a node can handle. Measuring the number
// of peers needs root.
func sizeRows() []plannedRow {
	return []plannedRow{
		{
			name: "size/site", what: fmt.Sprintf("peers accepted from one IP address, of %d", siteNodes),
			unit: "peers", ours: "size/site", aim: &aim{least: true, bound: 40},
		},
		{
			name: "size/images",
			what: fmt.Sprintf("images of one node that others can find, of %d", ownedImages),
			unit: "images", ours: "size/images", aim: &aim{least: true, bound: ownedImages},
		},
	}
}

func (r *rig) size(ctx context.Context, plan []plannedRow, s series) error {
	if needs(plan, "size/site") {
		n, err := r.siteTaken(ctx)
		if err != nil {
			return fmt.Errorf("peers of one address: %w", err)
		}
		s.add("size/site", float64(n))
		r.logf("%d of %d peers of one address are taken", n, siteNodes)
	}
	if needs(plan, "size/images") {
		keeper, err := r.startNode(ctx, "keeper")
		if err != nil {
			return err
		}
		defer keeper.remove()
		n, err := r.countedBy(ctx, loopback, "images", keeper)
		if err != nil {
			return fmt.Errorf("images of one node: %w", err)
		}
		s.add("size/images", float64(n))
		r.logf("%d of %d images of one node are found", n, ownedImages)
	}
	return nil
}

// siteTaken returns how many peers behind one NAT router a publicly reachable node accepts.
func (r *rig) siteTaken(ctx context.Context) (_ int64, err error) {
	if err := netns.Supported(); err != nil {
		return 0, fmt.Errorf("%w: choose rows with -run", err)
	}
	lab, err := netns.New()
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, lab.Close()) }()
	open, err := lab.Public(netns.Link{})
	if err != nil {
		return 0, err
	}
	office, err := lab.Home(netns.Symmetric, netns.Link{})
	if err != nil {
		return 0, err
	}
	hub, err := r.startNodeAt(ctx, endpoint{exec: open.Within(), ip: open.Addr.String()}, "hub", "--reach", "public", "--port-mapping=false")
	if err != nil {
		return 0, err
	}
	defer hub.remove()
	return r.countedBy(ctx, endpoint{exec: office.Within()}, "site", hub)
}

// countedBy runs a helper process at the given endpoint against a node, and returns the helper's count. For the role
// "site" that is the peers that stayed connected, and for "images" the images found in the DHT.
func (r *rig) countedBy(ctx context.Context, at endpoint, role string, to *nodeProcess) (int64, error) {
	dir, err := os.MkdirTemp(r.dir, role+"-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	result := filepath.Join(dir, "count")
	p, err := startProcessAt(ctx, at, filepath.Join(dir, "log"), os.Environ(), r.self, childRole, role, r.network, to.addresses.Peer[0], result)
	if err != nil {
		return 0, err
	}
	if err := p.wait(ctx); err != nil {
		return 0, err
	}
	b, err := os.ReadFile(result)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(string(b), 10, 64)
}

// startVisitor starts a libp2p host in DHT client mode and connects it to the peer whose multiaddr is given as "to".
func startVisitor(ctx context.Context, network, to string, listen ...string) (*p2p.Host, error) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return nil, err
	}
	h, err := p2p.New(p2p.Config{
		Network: network, Key: key, Listen: append([]string{}, listen...), DHT: p2p.ModeClient, Validator: anyRecord{},
	}, slog.New(slog.NewTextHandler(io.Discard, nil)))
	if err != nil {
		return nil, err
	}
	go func() { _ = h.Run(ctx) }() // until the process ends
	return h, h.Connect(ctx, to)
}

// runSite connects many hosts to a node at once, and writes how many stay connected to the file result:
//
//	site NETWORK ADDRESS RESULT
func runSite(network, to, result string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var wg sync.WaitGroup
	var taken atomic.Int64
	for range siteNodes {
		wg.Go(func() {
			h, err := startVisitor(ctx, network, to)
			if err != nil {
				return // the node refused the connection
			}
			time.Sleep(siteStays)
			if len(h.Peers()) > 0 {
				taken.Add(1)
			}
		})
	}
	wg.Wait()
	return writeAtomic(result, strconv.AppendInt(nil, taken.Load(), 10))
}

// runImages announces many images to a node's DHT, looks them up from another host, and writes the number found to the
// file result:
//
//	images NETWORK ADDRESS RESULT
func runImages(network, to, result string) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	holder, err := startVisitor(ctx, network, to, "/ip4/127.0.0.1/tcp/0")
	if err != nil {
		return err
	}
	name := func(image, key int) []byte { return fmt.Appendf(nil, "/image/%d/%d", image, key) }
	var keys [][]byte
	for i := range ownedImages {
		for k := range keysOfImage {
			keys = append(keys, name(i, k))
		}
	}
	if err := holder.ProvideAll(keys...); err != nil {
		return err
	}
	for holder.Stats().Announced < uint64(len(keys)) {
		time.Sleep(10 * time.Millisecond)
	}
	seeker, err := startVisitor(ctx, network, to)
	if err != nil {
		return err
	}
	var found atomic.Int64
	var wg sync.WaitGroup
	for from := range imagesAtOnce {
		wg.Go(func() {
			for i := from; i < ownedImages; i += imagesAtOnce {
				for range seeker.FindProviders(ctx, name(i, 0), 1) {
					found.Add(1)
				}
			}
		})
	}
	wg.Wait()
	return writeAtomic(result, strconv.AppendInt(nil, found.Load(), 10))
}
