package swarm

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/iotest"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/dockchains/dockchain/p2p/press"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// textBytes are bytes that shrink to less than half.
func textBytes(seed uint64, size int) []byte {
	r := rand.New(rand.NewPCG(seed, seed))
	words := make([][]byte, 2000)
	for i := range words {
		words[i] = []byte{' '}
		for range 2 + r.IntN(9) {
			words[i] = append(words[i], byte('a'+r.IntN(26)))
		}
	}
	b := make([]byte, 0, size+16)
	for len(b) < size {
		b = append(b, words[r.IntN(len(words))]...)
	}
	return b[:size]
}

// wireUp is how many bytes a node sent, with all that is in them.
func (r *resident) wireUp() (n int64) {
	for _, t := range r.Stats().Traffic {
		n += t.TorrentUp
	}
	return n
}

func TestBlocksAreCompressed(t *testing.T) {
	t.Parallel()
	var gzipped bytes.Buffer
	z := gzip.NewWriter(&gzipped)
	_, _ = z.Write(randomBytes(31, 4<<20))
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	const size = 12<<20 + 77
	for name, test := range map[string]struct {
		data  []byte
		far   bool
		saves bool
	}{
		"text, far away":    {textBytes(30, size), true, true},
		"text, near by":     {textBytes(30, size), false, false},
		"noise, far away":   {randomBytes(30, size), true, false},
		"a gzip, far away":  {append(gzipped.Bytes(), textBytes(30, size)...), true, false},
		"little, far away":  {textBytes(30, 16<<10), true, false},
		"a block, far away": {textBytes(30, 100<<10), true, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tn := newTown(t)
			tn.far = test.far
			alice, bob := tn.node("alice"), tn.node("bob")
			bl := blobOf(t, test.data)
			alice.shelf.put(bl.info, bl.source())
			job := bl.job(t, "alice")
			res, err := bob.Fetch(within(t, patience), job)
			if err != nil {
				t.Fatal(err)
			}
			bl.check(t, job.Partial)
			n := int64(len(test.data))
			await(t, "alice to have counted it", func() bool { return alice.Stats().Sent >= n })
			sent, got := alice.Stats(), bob.Stats()
			if sent.Sent != n || got.Received != n || res.FromPeers["alice"] != n {
				t.Errorf("sent %d, received %d, %d from alice, want %d each", sent.Sent, got.Received, res.FromPeers["alice"], n)
			}
			if saves := sent.SavedUp > 0; saves != test.saves || got.SavedDown != sent.SavedUp || res.Saved != sent.SavedUp || got.SavedUp+sent.SavedDown != 0 {
				t.Errorf("saved %d when sent, %d when received, %d by the fetch", sent.SavedUp, got.SavedDown, res.Saved)
			}
			// What else is said is little.
			if wire, want := alice.wireUp(), sent.Sent-sent.SavedUp; wire < want || wire > want+want/50+16<<10 {
				t.Errorf("%d bytes passed the wire, want %d and a little", wire, want)
			}
		})
	}
}

// Rate limits count compressed bytes. Only a lower bound on the duration can be asserted.
func TestLimitsCountWhatIsPacked(t *testing.T) {
	t.Parallel()
	const rate = 2 << 20
	tn := newTown(t)
	tn.far = true
	alice, bob := tn.node("alice", func(c *Config) { c.UploadLimit = rate }), tn.node("bob")
	bl := blobOf(t, textBytes(32, 8<<20))
	alice.shelf.put(bl.info, bl.source())
	began := time.Now()
	if _, err := bob.Fetch(within(t, patience), bl.job(t, "alice")); err != nil {
		t.Fatal(err)
	}
	wire, took := alice.wireUp(), time.Since(began)
	if float64(wire) > rate*(took.Seconds()+0.1) {
		t.Errorf("%d bytes passed the wire in %s", wire, took)
	}
	if wire > 6<<20 {
		t.Errorf("%d bytes passed the wire for 8 MiB", wire)
	}
}

// Nodes without extCompressed neither receive nor send compressed blocks.
func TestCompressionWithOlderNodes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tn *town) {
		tn.far = true
		bob, carol := tn.node("bob"), tn.node("carol")
		bl := blobOf(t, textBytes(33, 4<<20))
		old := &impostor{blob: bl}
		tn.settle("old", old.accept)
		job := bl.job(t, "old")
		if res, err := bob.Fetch(within(t, patience), job); err != nil || res.Saved != 0 {
			t.Fatalf("saved %d, %v", res.Saved, err)
		}
		bl.check(t, job.Partial)

		c, err := tn.dial(t.Context(), "old", "bob")
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		hello := append([]byte(protocolHeader), 0, 0, 0, 0, 0, 0x10, 0, 4)
		hello = append(append(hello, bl.ih[:]...), "-XX0000-impostorpeer"...)
		ask := binary.BigEndian.AppendUint32(frame(2), 13)
		ask = append(append(ask, frameRequest), 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0)
		if err := writePreamble(c, bl.ih, false); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Write(append(hello, ask...)); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(c, make([]byte, handshakeSize)); err != nil {
			t.Fatal(err)
		}
		for kind := byte(0); kind != framePiece; {
			var head [5]byte
			if _, err := io.ReadFull(c, head[:]); err != nil {
				t.Fatal(err)
			}
			b := make([]byte, binary.BigEndian.Uint32(head[:])-1)
			if _, err := io.ReadFull(c, b); err != nil {
				t.Fatal(err)
			}
			if kind = head[4]; kind == framePiece && !bytes.Equal(b[8:], bl.data[:256<<10]) {
				t.Error("the block is another one")
			}
		}

		job = bl.job(t, "bob")
		if res, err := carol.Fetch(within(t, patience), job); err != nil || res.Saved == 0 {
			t.Errorf("saved %d by those who know it, %v", res.Saved, err)
		}
	})
}

// packedPayload is what a packed message says.
func packedPayload(index, begin, length int, frame []byte) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(index))
	b = binary.BigEndian.AppendUint32(b, uint32(begin))
	return append(binary.BigEndian.AppendUint32(b, uint32(length)), frame...)
}

func zipped(b []byte) []byte {
	enc, err := zstd.NewWriter(nil)
	if err != nil {
		panic(err)
	}
	return enc.EncodeAll(b, nil)
}

// endlessFrame unpacks to a thousand times as much as a block, and says nothing of that
// before: it is a header without a length and blocks of one byte repeated.
func endlessFrame() []byte {
	b := []byte{0x28, 0xb5, 0x2f, 0xfd, 0, 0x58}
	for range 2 * 1000 {
		b = append(b, 0x02, 0, 0x10, 'x') // 128 KiB of it, and not the last
	}
	return append(b, 1, 0, 0)
}

func TestWrongPackedBlocks(t *testing.T) {
	t.Parallel()
	bl := blobOf(t, textBytes(34, 3<<20))
	truth := (&impostor{blob: bl}).truth
	for name, packs := range map[string]func(index, begin, length int) []byte{
		"other bytes": func(i, b, n int) []byte {
			return packedPayload(i, b, n, zipped(append([]byte{'!'}, truth(i, b, n)[1:]...)))
		},
		"no frame":    func(i, b, n int) []byte { return packedPayload(i, b, n, randomBytes(1, 1000)) },
		"no bytes":    func(i, b, n int) []byte { return packedPayload(i, b, n, nil) },
		"a byte less": func(i, b, n int) []byte { return packedPayload(i, b, n, zipped(truth(i, b, n)[1:])) },
		"a byte more": func(i, b, n int) []byte {
			return packedPayload(i, b, n, zipped(append([]byte{'!'}, truth(i, b, n)...)))
		},
		"another length": func(i, b, n int) []byte { return packedPayload(i, b, n-1, zipped(truth(i, b, n)[1:])) },
		"longest length": func(i, b, n int) []byte { return packedPayload(i, b, -1, zipped(truth(i, b, n))) }, // all 32 bits
		"endless":        func(i, b, n int) []byte { return packedPayload(i, b, n, endlessFrame()) },
		"cut":            func(i, b, n int) []byte { f := zipped(truth(i, b, n)); return packedPayload(i, b, n, f[:len(f)/2]) },
		"changed": func(i, b, n int) []byte {
			f := zipped(truth(i, b, n))
			f[len(f)/2] ^= 1
			return packedPayload(i, b, n, f)
		},
		"longer than ever": func(i, b, n int) []byte { return packedPayload(i, b, n, make([]byte, 1<<20)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tn := newTown(t)
			tn.far = true
			alice, bob := tn.node("alice"), tn.node("bob")
			alice.shelf.put(bl.info, bl.source())
			mallory := &impostor{blob: bl, packs: packs}
			tn.settle("mallory", mallory.accept)
			more := make(chan string, 1)
			job := bl.job(t, "mallory")
			job.MorePeers = more
			done := make(chan error, 1)
			go func() {
				_, err := bob.Fetch(within(t, patience), job)
				done <- err
			}()
			await(t, "mallory to be blamed", func() bool { return bob.seen.count("mallory", swarmdefs.BadPiece) == 1 })
			more <- "alice"
			if err := <-done; err != nil {
				t.Fatal(err)
			}
			bl.check(t, job.Partial)
			if bob.seen.count("alice", swarmdefs.BadPiece)+bob.seen.count("alice", swarmdefs.Garbage) != 0 {
				t.Error("alice was blamed")
			}
		})
	}
}

// unpacked reads a stream that may have packed messages, of which every one was asked for
// but those of piece 9.
func unpacked(p *compressor, r io.Reader) (got []byte, wrong int, err error) {
	u := &decompressor{r: r, codec: p, skip: uint64(handshakeSize), onData: func() {}, onSaved: func(int64) {}, onCorrupt: func() { wrong++ }}
	u.expectedLen = func(r requestKey) int64 {
		if r.piece == 9 {
			return 0
		}
		return int64(r.begin)
	}
	got, err = io.ReadAll(io.LimitReader(u, 64<<20))
	return got, wrong, err
}

func TestUnpacker(t *testing.T) {
	t.Parallel()
	p, err := newCompressor()
	if err != nil {
		t.Fatal(err)
	}
	ih := metainfo.InfohashOf([]byte("x"))
	text := textBytes(35, maxChunk)
	pack := func(piece, n uint32) []byte {
		a := blockRequest{requestKey{piece, n}, n}
		b, ok := p.Pack(compressedHead(nil, extCompressedID, a), text[:n], &press.Link{})
		if !ok {
			t.Error("too many wait")
		}
		binary.BigEndian.PutUint32(b, uint32(len(b)-4))
		return b
	}
	plain := func(n uint32) []byte { return append(pieceHead(blockRequest{requestKey{1, n}, n}), text[:n]...) }
	others := slices.Concat(frame(1), make([]byte, 8), frame(4, 0, 0, 0, 1), frame(frameExtended, 0, 'd', 'e'), frame(frameExtended), plain(20_000))
	stream := slices.Concat(hello(ih), others, pack(1, maxChunk), pack(1, 17_000), others, pack(9, 30_000), frame(2), pack(1, 100_000), others)
	want := slices.Concat(hello(ih), others, plain(maxChunk), plain(17_000), others, frame(2), plain(100_000), others)
	for how, wrap := range map[string]func(io.Reader) io.Reader{
		"whole":     func(r io.Reader) io.Reader { return r },
		"bytewise":  iotest.OneByteReader,
		"halfwise":  iotest.HalfReader,
		"eof early": iotest.DataErrReader,
	} {
		got, wrong, err := unpacked(p, wrap(bytes.NewReader(stream)))
		if err != nil || wrong != 0 || !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes instead of %d, %d wrong, %v", how, len(got), len(want), wrong, err)
		}
	}
	if _, wrong, err := unpacked(p, bytes.NewReader(append(hello(ih), frame(frameExtended, append([]byte{extCompressedID}, packedPayload(1, 20_000, 20_000, endlessFrame())...)...)...))); wrong != 1 || !errors.Is(err, errProtocol) {
		t.Errorf("an endless frame: %d wrong, %v", wrong, err)
	}
}

// The decompressor's output does not depend on how the input is split.
func FuzzUnpack(f *testing.F) {
	p, err := newCompressor()
	if err != nil {
		f.Fatal(err)
	}
	ih := metainfo.InfohashOf([]byte("x"))
	f.Add(slices.Concat(hello(ih), frame(1), frame(frameExtended, append([]byte{extCompressedID}, packedPayload(1, 500, 500, zipped(textBytes(1, 500)))...)...), frame(2)), uint16(3))
	f.Add(slices.Concat(hello(ih), frame(frameExtended, append([]byte{extCompressedID}, packedPayload(9, 5, 5, []byte("hello"))...)...), frame(2)), uint16(100))
	f.Add(slices.Concat(hello(ih), []byte{255, 255, 255, 255, frameExtended, extCompressedID}), uint16(1))
	f.Fuzz(func(t *testing.T, stream []byte, cut uint16) {
		got, wrong, err := unpacked(p, bytes.NewReader(stream))
		at := min(int(cut), len(stream))
		again, wrongAgain, errAgain := unpacked(p, iotest.HalfReader(io.MultiReader(bytes.NewReader(stream[:at]), bytes.NewReader(stream[at:]))))
		if !errors.Is(errAgain, err) || wrong != wrongAgain || !bytes.Equal(got, again) {
			t.Errorf("%d bytes, %v; cut at %d: %d bytes, %v", len(got), err, at, len(again), errAgain)
		}
	})
}

// Few compression attempts are made on incompressible content.
func TestDensity(t *testing.T) {
	t.Parallel()
	lib := newTown(t).node("alice")
	noise := blobOf(t, randomBytes(36, 1<<20))
	lib.shelf.put(noise.info, noise.source())
	if !lib.load(noise.ih) {
		t.Fatal("not loaded")
	}
	d, from := lib.compressibilityOf(noise.ih), lib.blockSourceOf(noise.ih)
	tries := 0
	for range 1000 {
		if d.mayShrink(from) {
			tries++
			d.Tried(100, 100)
		}
	}
	if tries < 5 || tries > 25 {
		t.Errorf("%d of 1000 blocks were tried", tries)
	}
	for !d.mayShrink(from) {
	}
	d.Tried(50, 100)
	for range 2 {
		if !d.mayShrink(from) {
			t.Error("after one that shrank the next is not tried")
		}
	}
}

// BenchmarkPack and BenchmarkUnpack measure compressing and decompressing a block.
func BenchmarkPack(b *testing.B) {
	p, err := newCompressor()
	if err != nil {
		b.Fatal(err)
	}
	block, buf := textBytes(37, maxChunk), make([]byte, compressBufferSize)
	b.SetBytes(maxChunk)
	for b.Loop() {
		p.Pack(buf[:0], block, &press.Link{})
	}
}

func BenchmarkUnpack(b *testing.B) {
	p, err := newCompressor()
	if err != nil {
		b.Fatal(err)
	}
	frame, buf := zipped(textBytes(37, maxChunk)), make([]byte, compressBufferSize)
	b.SetBytes(maxChunk)
	for b.Loop() {
		if _, ok := p.decompress(buf, maxChunk, frame); !ok {
			b.Fatal("wrong")
		}
	}
}

// BenchmarkPass measures the decompressor's overhead on an uncompressed block.
func BenchmarkPass(b *testing.B) {
	block := make([]byte, pieceHeaderSize+maxChunk)
	copy(block, pieceHead(blockRequest{requestKey{}, maxChunk}))
	u := &decompressor{r: &again{b: block}}
	buf := make([]byte, 128<<10)
	b.SetBytes(int64(len(block)))
	for b.Loop() {
		for n := 0; n < len(block); {
			m, _ := u.Read(buf)
			n += m
		}
	}
}

// again reads the same bytes again and again.
type again struct {
	b  []byte
	at int
}

func (r *again) Read(b []byte) (int, error) {
	n := copy(b, r.b[r.at:])
	r.at = (r.at + n) % len(r.b)
	return n, nil
}
