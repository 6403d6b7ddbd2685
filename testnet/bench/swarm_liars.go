package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// blobKey is the prefix of the DHT key under which peers announce a blob. The hex digest follows.
const blobKey = "/blob/sha256:"

// A lie is the way in which a malicious peer responds after falsely announcing a layer.
type lie string

const (
	garbage lie = "garbage" // every byte is wrong
	silence lie = "silence" // requests get no response
	refusal lie = "refusal" // requests are rejected
)

var lieWords = map[lie]string{
	garbage: "send garbage", silence: "claim to have it and answer nothing", refusal: "claim to have it and refuse",
}

// runLiars runs peers that falsely announce a layer, until SIGTERM:
//
//	liars LIE COUNT DIR NETWORK BOOTSTRAP LAYER KEY STATE
//
// LAYER is the layer's file, named after its hex digest. KEY is the DHT key to announce.
func runLiars(how lie, count, dir, network, bootstrap, layer, key, state string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	n, err := strconv.Atoi(count)
	if err != nil {
		return err
	}
	var asked atomic.Int64
	share, err := falseLayer(ctx, layer, how, &asked)
	if err != nil {
		return err
	}
	var liars []*liar
	g, gctx := errgroup.WithContext(ctx)
	for i := range n {
		l, err := newLiar(filepath.Join(dir, fmt.Sprintf("%d.key", i)), network, share)
		if err != nil {
			return err
		}
		liars = append(liars, l)
		g.Go(func() error { return l.host.Run(gctx) })
		g.Go(func() error { return l.swarm.Run(gctx) })
		if err := l.host.Connect(ctx, bootstrap); err != nil {
			return err
		}
	}
	for _, l := range liars {
		if err := l.host.Provide(ctx, []byte(key)); err != nil {
			return fmt.Errorf("claiming to hold the layer: %w", err)
		}
	}
	if err := writeReport(state+".addr", stockReport{Addr: liars[0].host.Addrs()[0]}); err != nil {
		return err
	}
	if err := g.Wait(); ctx.Err() == nil {
		return err
	}
	for _, l := range liars {
		if err := errors.Join(l.swarm.Close(), l.host.Close()); err != nil {
			return err
		}
	}
	return writeReport(state+".end", stockReport{Sent: asked.Load()})
}

// A liar is a peer that announces a layer but never serves correct data.
type liar struct {
	host  *p2p.Host
	swarm *swarm.Swarm
}

type resolver func(metainfo.Infohash) ([]byte, []metainfo.Source, bool)

func newLiar(keyFile, network string, share resolver) (*liar, error) {
	key, err := p2p.LoadOrCreateKey(keyFile)
	if err != nil {
		return nil, err
	}
	log := slog.New(slog.NewTextHandler(io.Discard, nil))
	l := &liar{}
	l.host, err = p2p.New(p2p.Config{Network: network, Key: key, Listen: []string{"/ip4/127.0.0.1/tcp/0"}, Validator: anyRecord{}}, log)
	if err != nil {
		return nil, err
	}
	if l.swarm, err = swarm.New(swarm.Config{Resolve: share}, log); err != nil {
		return nil, errors.Join(err, l.host.Close())
	}
	l.host.HandleStream(func(from peer.ID, c net.Conn) { l.swarm.Accept(from.String(), c) })
	l.host.SetGossip(func(context.Context, peer.ID, []byte) p2p.Judgement { return p2p.Accept }, func(context.Context, peer.ID, []byte) {})
	l.host.SetEvidence(func(context.Context, peer.ID, []byte) p2p.Judgement { return p2p.Accept }, nil)
	return l, nil
}

// falseLayer returns a torrent lookup function for a malicious peer. It supplies the real info dict of the layer at
// path, but reads return garbage, hang or fail, as the argument how selects. The requested bytes are added to count.
func falseLayer(ctx context.Context, path string, how lie, count *atomic.Int64) (resolver, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return nil, err
	}
	info, ih, err := metainfo.BuildLayer(ctx, filepath.Base(path), st.Size(), f, nil)
	if err != nil {
		return nil, err
	}
	return func(asked metainfo.Infohash) ([]byte, []metainfo.Source, bool) {
		open := func() (io.ReaderAt, io.Closer, error) {
			f, err := os.Open(path)
			return falseFile{f, ctx, how, count}, f, err
		}
		return info, []metainfo.Source{{Size: st.Size(), Open: open}}, asked == ih
	}, nil
}

type falseFile struct {
	io.ReaderAt
	ctx   context.Context
	how   lie
	asked *atomic.Int64
}

func (r falseFile) ReadAt(b []byte, off int64) (int, error) {
	r.asked.Add(int64(len(b)))
	switch r.how {
	case silence:
		<-r.ctx.Done()
		return 0, r.ctx.Err()
	case refusal:
		return 0, errors.New("it was a lie")
	}
	n, err := r.ReaderAt.ReadAt(b, off)
	for i := range b[:n] {
		b[i] ^= 0xff
	}
	return n, err
}

// anyRecord is a DHT validator that accepts every record.
type anyRecord struct{}

func (anyRecord) Validate(string, []byte) error        { return nil }
func (anyRecord) Select(string, [][]byte) (int, error) { return 0, nil }

// A liarProcess is a child process that runs several lying peers.
type liarProcess struct {
	*process
	dir, state string
}

// startLiars starts count malicious peers and connects them to the given node. They announce the first layer of img
// but never serve correct data.
func (r *rig) startLiars(ctx context.Context, count int, how lie, img imageDir, to *nodeProcess) (*liarProcess, error) {
	dir, err := os.MkdirTemp(r.dir, "liars-")
	if err != nil {
		return nil, err
	}
	g := &liarProcess{dir: dir, state: filepath.Join(dir, "state")}
	layer := filepath.Join(img.blobs(), img.layers[0])
	g.process, err = startProcess(ctx, filepath.Join(dir, "log"), os.Environ(), r.self, childRole, "liars", string(how),
		strconv.Itoa(count), dir, r.network, to.addresses.Peer[0], layer, blobKey+img.layers[0], g.state)
	if err != nil {
		return nil, err
	}
	if _, err := readReport(ctx, g.process, g.state+".addr"); err != nil {
		g.kill()
		return nil, fmt.Errorf("starting liars: %w", err)
	}
	return g, nil
}

// end stops the lying peers and returns how many bytes were requested from them.
func (g *liarProcess) end(ctx context.Context) (int64, error) {
	_ = g.cmd.Process.Signal(syscall.SIGTERM)
	report, err := readReport(ctx, g.process, g.state+".end")
	g.stop()
	return report.Sent, errors.Join(err, os.RemoveAll(g.dir))
}
