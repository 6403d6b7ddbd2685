package lazypull

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestLayerStream(t *testing.T) {
	content := make([]byte, 5*pieceSize+7)
	for i := range content {
		content[i] = byte(i % 251)
	}
	copy(content, gzipped(t, nil))
	flipped := bytes.Clone(content)
	flipped[len(flipped)-1]++
	for name, c := range map[string]struct {
		signed, stored []byte
		infohash       string
		want           error
	}{
		"honest":          {signed: content, stored: content},
		"lying holder":    {signed: content, stored: flipped, want: metainfo.ErrWrongPiece},
		"lying author":    {signed: flipped, stored: flipped, want: images.ErrWrongTorrent},
		"another torrent": {signed: content, stored: content, infohash: "other", want: metainfo.ErrBadInfo},
	} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			d, size := digest.FromBytes(content), int64(len(content))
			name := digest.FromBytes(c.signed).Encoded()
			info, _, err := metainfo.BuildLayer(t.Context(), name, size, bytes.NewReader(c.signed), nil)
			must(t, err)
			f.layer.blob, f.layer.info = content, bytes.Replace(info, []byte(name), []byte(d.Encoded()), 1)
			n := f.start()
			holder := f.nodes[0]
			must(t, os.Remove(holder.blobs.Path(d)))
			must(t, os.WriteFile(holder.blobs.Path(d), c.stored, 0o600))

			layer := image.TorrentBlob{Digest: d, Size: size, Infohash: cmp.Or(c.infohash, f.layer.infohash())}
			s, err := NewLayerStreams(fakeNetwork{f, n.id}).Open(t.Context(), holder.id, layer)
			for _, off := range []int64{0, 9, pieceSize, 4*pieceSize - 1, 1, size - 1} {
				var b []byte
				if err != nil {
					break
				}
				if b, err = s.BytesAt(off); err == nil && (len(b) == 0 || !bytes.HasPrefix(content[off:], b)) {
					t.Errorf("wrong bytes at %d", off)
				}
			}
			if !errors.Is(err, c.want) || holder.banned.Load() != errors.Is(c.want, metainfo.ErrWrongPiece) {
				t.Errorf("got %v, want %v; banned: %t", err, c.want, holder.banned.Load())
			}
		})
	}
}
