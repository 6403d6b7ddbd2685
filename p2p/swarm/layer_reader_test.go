package swarm

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

func TestLayerReader(t *testing.T) {
	content := randomBytes(1, 5*nodeChunk+7)
	size, flipped := int64(len(content)), bytes.Clone(content)
	flipped[size-1]++
	for name, c := range map[string]struct {
		alg            digest.Algorithm
		signed, stored []byte
		size           int64
		want           error
	}{
		"sha256":         {digest.SHA256, content, content, size, nil},
		"sha512":         {digest.SHA512, content, content, size, nil},
		"lying holder":   {digest.SHA256, content, flipped, size, metainfo.ErrWrongPiece},
		"lying torrent":  {digest.SHA256, flipped, flipped, size, swarmdefs.ErrWrongContent},
		"truncated file": {digest.SHA256, content, content[:9], size, errNotServed},
		"another size":   {digest.SHA256, content, content, size + 1, metainfo.ErrBadInfo},
	} {
		inVirtualTime(t, func(t *testing.T, tn *town) {
			d, signed := c.alg.FromBytes(content), c.alg.FromBytes(c.signed).Encoded()
			info, _, err := metainfo.BuildLayer(t.Context(), signed, size, bytes.NewReader(c.signed), nil)
			if err != nil {
				t.Fatal(err)
			}
			file, n := blob{data: c.stored}.source(), tn.node("reader")
			file.Size = size
			ih := tn.node("holder").shelf.put(bytes.Replace(info, []byte(signed), []byte(d.Encoded()), 1), file)
			r, err := n.OpenLayer(t.Context(), "holder", ih, d, c.size)
			for _, off := range []int64{0, 9, nodeChunk, 4*nodeChunk - 1, 1, size - 1} {
				if err != nil {
					break
				}
				var b []byte
				if b, err = r.BytesAt(off); err == nil && (len(b) == 0 || !bytes.HasPrefix(content[off:], b)) {
					t.Errorf("%s: wrong bytes at %d", name, off)
				}
			}
			banned := n.banned(ih, "holder")
			if !errors.Is(err, c.want) || banned != errors.Is(c.want, metainfo.ErrWrongPiece) {
				t.Errorf("%s: got %v, want %v; banned: %t", name, err, c.want, banned)
			}
		})
	}
}

func TestLayerReaderIgnoresKeepAlives(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tn *town) {
		b := newBlob(t, 1, 100)
		tn.settle("idle", func(_ string, c net.Conn) {
			time.AfterFunc(readerTimeout+time.Second, func() { _ = c.Close() })
			for _, err := c.Write(holderGreeting(b.ih)); err == nil; _, err = c.Write(make([]byte, 4)) {
				time.Sleep(time.Second)
			}
		})
		_, err := tn.node("reader").OpenLayer(t.Context(), "idle", b.ih, digest.Digest(b.digest()), 100)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
	})
}

func holderGreeting(ih metainfo.Infohash) []byte {
	b := []byte(protocolHeader + "reserved" + string(ih[:]) + string(ih[:]))
	return appendFrame(b, frameExtended, []byte("\x00d1:md11:ut_metadatai1eee"))
}

func FuzzLayerReader(f *testing.F) {
	b := newBlob(f, 1, 100)
	valid := appendFrame(holderGreeting(b.ih), frameExtended, append([]byte{readerMetadataID}, b.info...))
	f.Add(appendFrame(valid, framePiece, append(make([]byte, 8), b.data...)))
	f.Fuzz(func(t *testing.T, sent []byte) {
		near, far := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, far) }()
		c := &conn{Conn: near, r: bytes.NewReader(sent)}
		r := newLayerReader(t.Context(), c, b.ih, digest.Digest(b.digest()), func(swarmdefs.Kind) {})
		defer r.Close()
		if r.fetchLayout(100) != nil {
			return
		}
		if got, err := r.BytesAt(0); err == nil && !bytes.Equal(got, b.data) {
			t.Error("it returns wrong bytes")
		}
	})
}
