package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/peeraddr"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Transports that the stream benchmarks compare, each with the same swarm code and data.
const (
	overTCP    = "tcp"
	overLibp2p = "libp2p"
	overTLS    = "tls"
	overQUIC   = "quic"
)

var streamTransports = []string{overLibp2p, overTCP, overTLS, overQUIC}

const streamSize = 1 << 30

// streams measures the transfer of one file between two swarm processes over each transport.
func (r *rig) streams(ctx context.Context, plan []plannedRow, s series) error {
	img, err := makeImage(filepath.Join(r.dir, "streams"), 1, r.scaled(streamSize))
	if err != nil {
		return fmt.Errorf("making a file: %w", err)
	}
	defer os.RemoveAll(img.path)
	file := filepath.Join(img.blobs(), img.layers[0])
	for round := range r.rounds {
		for i := range streamTransports {
			transport := streamTransports[(round+i)%len(streamTransports)]
			if !needs(plan, "roads/stream/"+transport) {
				continue
			}
			seconds, err := r.stream(ctx, transport, file, img.size)
			if err != nil {
				return fmt.Errorf("%s: %w", transport, err)
			}
			s.add("roads/stream/"+transport, float64(img.size)/1e6/seconds)
			r.logf("roads/stream/%s round %d of %d: %.0f MB/s", transport, round+1, r.rounds, float64(img.size)/1e6/seconds)
		}
	}
	return nil
}

// stream transfers file between two processes, and returns the time from the first dial until the last byte is
// verified.
func (r *rig) stream(ctx context.Context, transport, file string, size int64) (seconds float64, err error) {
	dir, err := os.MkdirTemp(r.dir, "stream-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	addrFile, tookFile := filepath.Join(dir, "addr"), filepath.Join(dir, "took")
	if err := r.warm.settle(); err != nil {
		return 0, err
	}
	from, err := startProcess(ctx, filepath.Join(dir, "seed.log"), os.Environ(), r.self, childRole, "swarm-seed", transport, addrFile, file)
	if err != nil {
		return 0, err
	}
	defer from.stop()
	var addr []byte
	err = await(ctx, from, func() (bool, error) {
		addr, err = os.ReadFile(addrFile)
		if errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		return err == nil, err
	})
	if err != nil {
		return 0, err
	}
	to, err := startProcess(ctx, filepath.Join(dir, "fetch.log"), os.Environ(), r.self,
		childRole, "swarm-fetch", transport, string(addr), filepath.Base(file), strconv.FormatInt(size, 10), filepath.Join(dir, "partial"), tookFile)
	if err != nil {
		return 0, err
	}
	if err := to.wait(ctx); err != nil {
		return 0, err
	}
	b, err := os.ReadFile(tookFile)
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(string(b), 64)
}

// A streamTransport provides the connections for one of the two swarm processes in a stream benchmark.
type streamTransport struct {
	dial   func(ctx context.Context, to string) (net.Conn, error)
	listen func(accept func(from string, c net.Conn)) (addr string, err error)
	meet   func(ctx context.Context, addr string) (name string, err error) // connects; returns the peer name for dial
	close  func() error
}

func openTransport(name string) (*streamTransport, error) {
	if name == overTCP {
		return tcpTransport(), nil
	}
	dir, err := os.MkdirTemp("", "dockchain-road-")
	if err != nil {
		return nil, err
	}
	key, err := p2p.LoadOrCreateKey(filepath.Join(dir, "key"))
	if err = errors.Join(err, os.RemoveAll(dir)); err != nil {
		return nil, err
	}
	at := "/ip4/127.0.0.1/tcp/0"
	if name == overQUIC {
		at = "/ip4/127.0.0.1/udp/0/quic-v1"
	}
	h, err := p2p.New(p2p.Config{Network: "bench", Key: key, Listen: []string{at}, EncryptLAN: name == overTLS}, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	return &streamTransport{
		dial: func(ctx context.Context, to string) (net.Conn, error) {
			id, err := peer.Decode(to)
			if err != nil {
				return nil, err
			}
			return h.DialStream(ctx, id)
		},
		listen: func(accept func(string, net.Conn)) (string, error) {
			h.HandleStream(func(from peer.ID, c net.Conn) { accept(from.String(), c) })
			return h.Addrs()[0], nil
		},
		meet: func(ctx context.Context, addr string) (string, error) {
			info, err := peeraddr.Parse(addr)
			if err == nil {
				err = h.Connect(ctx, addr)
			}
			return info.ID.String(), err
		},
		close: h.Close,
	}, nil
}

// tcpTransport returns a plain TCP transport. It does not identify peers, because there is only one.
func tcpTransport() *streamTransport {
	r := &streamTransport{close: func() error { return nil }}
	r.meet = func(_ context.Context, port string) (string, error) { return port, nil }
	r.dial = func(ctx context.Context, to string) (net.Conn, error) {
		var d net.Dialer
		return d.DialContext(ctx, "tcp", "127.0.0.1:"+to)
	}
	r.listen = func(accept func(string, net.Conn)) (string, error) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return "", err
		}
		r.close = l.Close
		go func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				go accept("somebody", c)
			}
		}()
		_, port, err := net.SplitHostPort(l.Addr().String())
		return port, err
	}
	return r
}

// runSwarmSeed seeds a file over the named transport until the process is killed:
//
//	swarm-seed TRANSPORT ADDRFILE FILE
func runSwarmSeed(name, addrFile, file string) error {
	r, err := openTransport(name)
	if err != nil {
		return err
	}
	defer r.close()
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return err
	}
	info, ih, err := metainfo.BuildLayer(context.Background(), filepath.Base(file), st.Size(), f, nil)
	if err != nil {
		return err
	}
	s, err := swarm.New(swarm.Config{}, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	defer s.Close()
	open := func() (io.ReaderAt, io.Closer, error) {
		f, err := os.Open(file)
		return f, f, err
	}
	if err := s.Seed(context.Background(), info, []metainfo.Source{{Size: st.Size(), Open: open}}); err != nil {
		return err
	}
	addr, err := r.listen(s.Accept)
	if err != nil {
		return err
	}
	if err := writeAtomic(addrFile, []byte(addr+" "+ih.String())); err != nil {
		return err
	}
	return s.Run(context.Background())
}

// runSwarmFetch downloads a file over the named transport, and writes the elapsed seconds to tookFile:
//
//	swarm-fetch TRANSPORT "ADDR INFOHASH" NAME SIZE PARTIAL TOOKFILE
func runSwarmFetch(name, at, digest, size, partial, tookFile string) error {
	var addr, hash string
	if _, err := fmt.Sscan(at, &addr, &hash); err != nil {
		return err
	}
	ih, err := metainfo.ParseInfohash(hash)
	if err != nil {
		return err
	}
	n, err := strconv.ParseInt(size, 10, 64)
	if err != nil {
		return err
	}
	r, err := openTransport(name)
	if err != nil {
		return err
	}
	defer r.close()
	s, err := swarm.New(swarm.Config{Dial: r.dial}, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	defer s.Close()
	start := time.Now()
	to, err := r.meet(context.Background(), addr)
	if err != nil {
		return err
	}
	res, err := s.Fetch(context.Background(), swarmdefs.Job{Infohash: ih, Name: digest, Size: n, Partial: partial, Peers: []string{to}})
	if err != nil {
		return err
	}
	if res.Digest.Encoded() != digest {
		return fmt.Errorf("the digest is %s", res.Digest)
	}
	return writeAtomic(tookFile, []byte(strconv.FormatFloat(time.Since(start).Seconds(), 'f', 6, 64)))
}
