package swarm

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// An album is an image torrent of files of every kind.
type album struct {
	name  string
	files []metainfo.Source
	data  [][]byte
	info  []byte
	ih    metainfo.Infohash
}

func newAlbum(t testing.TB, seed uint64) album {
	t.Helper()
	a := album{name: "sha256-" + strings.Repeat("ab", 32)}
	add := func(data []byte, inline bool, path ...string) {
		src := metainfo.Source{Path: path, Size: int64(len(data)), Data: data}
		if !inline {
			src = fileSource(t, data, path...)
		}
		a.files, a.data = append(a.files, src), append(a.data, data)
	}
	blob := func(data []byte) {
		sum := sha256.Sum256(data)
		add(data, false, "blobs", "sha256", hex.EncodeToString(sum[:]))
	}
	add([]byte(`{"imageLayoutVersion":"1.0.0"}`), true, "oci-layout")
	add([]byte(`{"schemaVersion":2}`), true, "index.json")
	blob(randomBytes(seed, 700))
	blob(randomBytes(seed+1, 300_000))
	blob(nil)
	blob(randomBytes(seed+2, 1_500_000))
	blob(randomBytes(seed+3, 1))
	var err error
	a.info, a.ih, err = metainfo.BuildImage(t.Context(), a.name, a.files, nil)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func (a album) flat() []byte { return bytes.Join(a.data, nil) }

func ordinary(c *Config) { c.Listen = "127.0.0.1:0" }

func TestFetchImage(t *testing.T) {
	t.Parallel()
	al := newAlbum(t, 70)
	for name, job := range map[string]func(alice *resident) swarmdefs.Job{
		"over a stream": func(*resident) swarmdefs.Job { return swarmdefs.Job{Peers: []string{"alice"}} },
		"over TCP":      func(alice *resident) swarmdefs.Job { return swarmdefs.Job{Addrs: []string{alice.Addr()}} },
		"over both": func(alice *resident) swarmdefs.Job {
			return swarmdefs.Job{Peers: []string{"alice"}, Addrs: []string{alice.Addr()}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tn := newTown(t)
			alice, bob := tn.node("alice", ordinary), tn.node("bob")
			if err := alice.Seed(t.Context(), al.info, al.files); err != nil {
				t.Fatal(err)
			}
			j := job(alice)
			j.Infohash, j.Name, j.Partial = al.ih, al.name, filepath.Join(t.TempDir(), "partial")
			j.Check = func(info []byte) error { return metainfo.CheckImageInfo(info, al.name, al.files) }
			res, err := bob.Fetch(within(t, patience), j)
			if err != nil {
				t.Fatal(err)
			}
			got, err := os.ReadFile(j.Partial)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(got, al.flat()) {
				t.Error("other bytes")
			}
			for i, s := range res.Files {
				if !slices.Equal(s.Path, al.files[i].Path) || !bytes.Equal(got[s.Offset:s.Offset+s.Size], al.data[i]) {
					t.Errorf("file %d: %+v", i, s)
				}
			}
			if res.Digest != "" {
				t.Errorf("an image has no digest, got %s", res.Digest)
			}
			if bob.Open() != 0 {
				t.Error("an image stays loaded though nothing checked its blobs")
			}
		})
	}
}

// If an image torrent has wrong piece hashes, only the pieces that match are served.
func TestWrongPieceOfAnImageIsNotServed(t *testing.T) {
	t.Parallel()
	al := newAlbum(t, 90)
	info := bytes.Clone(al.info)
	info[len(info)-2] ^= 1 // the last byte of the last hash
	ih := metainfo.InfohashOf(info)
	tn := newTown(t)
	alice, bob := tn.node("alice"), tn.node("bob")
	if err := alice.Seed(t.Context(), info, al.files); err != nil {
		t.Fatal(err)
	}
	l, err := metainfo.Parse(info)
	if err != nil {
		t.Fatal(err)
	}
	last := l.NumPieces() - 1
	_, short := l.Extent(last)
	var done atomic.Int64
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		_, err := bob.Fetch(ctx, swarmdefs.Job{
			Infohash: ih, Name: al.name, Partial: filepath.Join(t.TempDir(), "partial"), Peers: []string{"alice"},
			Progress: func(p swarmdefs.Progress) { done.Store(p.Done) },
		})
		ended <- err
	}()
	await(t, "all pieces but one", func() bool { return done.Load() == l.Size-short })
	await(t, "the last one to be refused", func() bool {
		alice.mu.Lock()
		defer alice.mu.Unlock()
		return !alice.open[ih].t.PieceState(last).Complete
	})
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("the fetch ended with %v", err)
	}
	if n := bob.seen.count("alice", swarmdefs.BadPiece); n > 0 {
		t.Errorf("%d wrong pieces were served", n)
	}
}

func TestListenOff(t *testing.T) {
	t.Parallel()
	if addr := newTown(t).node("alice").Addr(); addr != "" {
		t.Errorf("listening on %s", addr)
	}
}

func TestPortInUse(t *testing.T) {
	t.Parallel()
	alice := newTown(t).node("alice", ordinary)
	_, err := New(Config{Listen: alice.Addr()}, testLog(t))
	if err == nil || !strings.Contains(err.Error(), "address already in use") {
		t.Errorf("got %v", err)
	}
}
