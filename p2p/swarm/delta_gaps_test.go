package swarm

import (
	"bytes"
	"os"
	"testing"
	"testing/iotest"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// some is a blob of which most is here: all but a few bytes of each piece, but for one piece
// that is missing and one that is here.
func (b blob) some(t testing.TB, job *swarmdefs.Job) (missing int64) {
	t.Helper()
	const piece = 256 << 10
	have := append([]byte(nil), b.data...)
	for off := int64(0); off < int64(len(b.data)); off += piece {
		end := min(off+piece, int64(len(b.data)))
		switch off / piece {
		case 3:
			job.Missing = append(job.Missing, swarmdefs.Extent{From: off, To: end})
		case 5:
		default:
			for at := off + 100; at+3000 < end; at += 50_000 {
				job.Missing = append(job.Missing, swarmdefs.Extent{From: at, To: at + 3000})
			}
		}
	}
	for _, e := range job.Missing {
		clear(have[e.From:e.To])
		missing += e.To - e.From
	}
	if err := os.WriteFile(job.Partial, have, 0o600); err != nil {
		t.Fatal(err)
	}
	return missing
}

// A delta download requests only the missing ranges.
func TestMissingBytes(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	alice, bob := tn.node("alice"), tn.node("bob")
	bl := newBlob(t, 80, 8<<20+12345)
	alice.shelf.put(bl.info, bl.source())
	job := bl.job(t, "alice")
	missing := bl.some(t, &job)
	res, err := bob.Fetch(within(t, patience), job)
	if err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)
	if got := res.FromPeers["alice"]; got != missing || res.Resumed != int64(len(bl.data))-missing {
		t.Errorf("%d bytes came and %d were here, and %d of %d were missing", got, res.Resumed, missing, len(bl.data))
	}
	if sent, got := alice.Stats().Sent, bob.Stats().Received; sent != missing || got != missing {
		t.Errorf("alice sent %d bytes, and bob received %d", sent, got)
	}
}

// Outside the LAN, ranges are compressed like whole blocks.
func TestMissingPacked(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	tn.far = true
	alice, bob := tn.node("alice"), tn.node("bob")
	bl := blobOf(t, textBytes(83, 8<<20))
	alice.shelf.put(bl.info, bl.source())
	job := bl.job(t, "alice")
	have := append([]byte(nil), bl.data...)
	missing := int64(0)
	for off := int64(0); off < 8<<20; off += 256 << 10 {
		for _, e := range []swarmdefs.Extent{{From: off, To: off + 100_000}, {From: off + 150_000, To: off + 200_000}} {
			job.Missing = append(job.Missing, e)
			clear(have[e.From:e.To])
			missing += e.To - e.From
		}
	}
	if err := os.WriteFile(job.Partial, have, 0o600); err != nil {
		t.Fatal(err)
	}
	res, err := bob.Fetch(within(t, patience), job)
	if err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)
	if res.FromPeers["alice"] != missing || res.Saved == 0 || bob.seen.count("alice", swarmdefs.BadPiece) != 0 {
		t.Errorf("%d of %d missing bytes came, compressing saved %d, alice is blamed %d times", res.FromPeers["alice"], missing, res.Saved, bob.seen.count("alice", swarmdefs.BadPiece))
	}
}

// Corrupt local data is detected and refetched without blaming a peer.
func TestMissingBesideDamaged(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	alice, bob := tn.node("alice"), tn.node("bob")
	bl := newBlob(t, 81, 8<<20)
	alice.shelf.put(bl.info, bl.source())
	job := bl.job(t, "alice")
	bl.some(t, &job)
	f, err := os.OpenFile(job.Partial, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, at := range []int64{10, 5*256<<10 + 7, 9*256<<10 + 20_000} { // one of them in the piece that is here
		if _, err := f.WriteAt([]byte("damage"), at); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := bob.Fetch(within(t, patience), job); err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)
	if n := bob.seen.count("alice", swarmdefs.BadPiece); n != 0 {
		t.Errorf("alice is blamed %d times", n)
	}
}

// Only the peer that sent a corrupt range is blamed.
func TestMissingFromLiar(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	alice, bob := tn.node("alice"), tn.node("bob")
	bl := newBlob(t, 82, 8<<20)
	alice.shelf.put(bl.info, bl.source())
	liar := &impostor{blob: bl}
	liar.piece = func(index, begin, length int) []byte {
		b := append([]byte(nil), liar.truth(index, begin, length)...)
		b[len(b)/2] ^= 1
		return b
	}
	tn.settle("mallory", liar.accept)
	job := bl.job(t, "mallory", "alice")
	bl.some(t, &job)
	if _, err := bob.Fetch(within(t, patience), job); err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)
	if n := bob.seen.count("alice", swarmdefs.BadPiece); n != 0 {
		t.Errorf("alice is blamed %d times", n)
	}
	if liar.requests.Load() > 0 && bob.seen.count("mallory", swarmdefs.BadPiece) != 1 {
		t.Errorf("mallory is blamed %d times", bob.seen.count("mallory", swarmdefs.BadPiece))
	}
}

// deltaReader passes other messages through unchanged, however the input is split.
func FuzzMender(f *testing.F) {
	hello := make([]byte, handshakeSize)
	part := blockRequest{requestKey{0, 100}, 5}
	answer := append([]byte{0, 0, 0, 14, framePiece, 0, 0, 0, 0, 0, 0, 0, 100}, "hello"...)
	f.Add(append(hello, append([]byte{0, 0, 0, 0, 0, 0, 0, 1, frameUnchoke}, answer...)...), uint8(70), uint8(3))
	f.Add(append(hello, encodeRequest(frameReject, part)...), uint8(3), uint8(200))
	f.Add(append(hello, 0xff, 0xff, 0xff, 0xff, framePiece), uint8(71), uint8(1))
	f.Fuzz(func(t *testing.T, b []byte, from, portion uint8) {
		read := func(blocks ...*deltaBlock) []byte {
			m := &deltaReader{r: iotest.OneByteReader(bytes.NewReader(b)), w: &wireConn{s: &Swarm{}, flow: newFlow(&peerAccount{}), in: &frameGuard{onActivity: func() {}}}, skip: int64(handshakeSize)}
			var out []byte
			for buf := make([]byte, int(portion)+1); ; {
				n, err := m.Read(buf)
				if out = append(out, buf[:n]...); err != nil {
					return out
				}
				if len(out) == int(from) {
					m.blocks, m.open = blocks, len(blocks)
					m.active.Store(true)
				}
			}
		}
		if got := read(); !bytes.HasPrefix(b, got) || len(b)-len(got) > 4+13 {
			t.Errorf("%x is read as %x", b, got)
		}
		read(&deltaBlock{blockRequest: blockRequest{n: nodeChunk}, ranges: []blockRequest{part}, pending: []blockRequest{part}})
	})
}
