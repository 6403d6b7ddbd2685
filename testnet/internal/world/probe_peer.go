package world

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/opencontainers/go-digest"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// The ways in which [Member.ProbePeer] asks.
const (
	SmallBlob  = "small blob"
	Delta      = "delta"
	GzipRange  = "range of a gzip layer"
	EarlyPiece = "early piece"
	SiteStream = "site stream"
	BitTorrent = "BitTorrent"
	WebSeed    = "web seed"
)

// ProbePeer asks holder for img in each protocol, also where m's own node would not ask. It returns the ways that
// worked.
func (m *Member) ProbePeer(holder *Member, img *Image) (found []string) {
	m.w.t.Helper()
	layer := fixture.LargestBlob(img.Layout)
	sum, err := hex.DecodeString(layer.Encoded())
	m.w.must(err)
	for _, way := range []struct {
		name   string
		worked bool
	}{
		{SmallBlob, m.getsAnswer(holder, "blob", img.Root.Digest) || m.getsAnswer(holder, "blob", layer)},
		{Delta, m.getsAnswer(holder, "chunks", layer)},
		{GzipRange, m.getsStream(holder, "z"+layer.String()+"\nr\x00\x00\x00\x03\x80\x08\x20", layer)},
		{EarlyPiece, m.getsStream(holder, fmt.Sprintf("eP%s\x00\x00\x00\x00", sum), layer)},
		{SiteStream, m.getsStream(holder, fmt.Sprintf(`{"digest":%q,"from":0,"sent":false}`+"\n", layer), layer)},
		{BitTorrent, m.getsHandshake(holder, img)},
		{WebSeed, holder.isWebSeed(img, layer)},
	} {
		if way.worked {
			found = append(found, way.name)
		}
	}
	return found
}

func (m *Member) getsAnswer(holder *Member, op string, d digest.Digest) bool {
	_, err := m.Node.Primary().Host.Request(m.w.t.Context(), holder.Node.Primary().Host.ID(), op, fmt.Appendf(nil, `{"digest":%q}`, d))
	return err == nil
}

// getsStream sends a request on a side stream, and reports whether the answer has bytes of layer. It skips
// the tar header, which may be compressed.
func (m *Member) getsStream(holder *Member, request string, layer digest.Digest) bool {
	c, err := m.Node.Primary().Host.DialStream(m.w.t.Context(), holder.Node.Primary().Host.ID())
	return err == nil && bytes.Contains(ask(c, "dcnb"+request), m.w.blob(layer)[1024:][:32])
}

// getsHandshake reports whether holder accepts an ordinary client for a torrent of img or of one of its blobs.
func (m *Member) getsHandshake(holder *Member, img *Image) bool {
	if holder.Config.BitTorrent == "" {
		return false
	}
	if img.infohashes == nil {
		torrents := testnet.NewOffer(m.w.t, img.Layout, "any:1", nil).Map
		img.infohashes = []string{torrents.Infohash}
		for _, b := range torrents.Blobs {
			img.infohashes = append(img.infohashes, b.Infohash)
		}
	}
	for _, text := range img.infohashes {
		infohash, err := hex.DecodeString(text)
		m.w.must(err)
		c, err := m.Host.Dial(m.w.t.Context(), net.Dialer{}, "tcp", holder.Config.BitTorrent)
		m.w.must(err)
		handshake := fmt.Sprintf("\x13BitTorrent protocol%s%s%20s", make([]byte, 8), infohash, m)
		if bytes.Contains(ask(c, handshake), infohash) {
			return true
		}
	}
	return false
}

// isWebSeed asks the node's API without its token, as a proxy for web seeds does.
func (m *Member) isWebSeed(img *Image, layer digest.Digest) bool {
	if m.Config.API == "" {
		return false
	}
	path := "/webseed/sha256-" + img.Root.Digest.Encoded() + "/blobs/sha256/" + layer.Encoded()
	status, _ := m.send(http.MethodGet, "http://"+m.Config.API+path, "", nil)
	return status == http.StatusOK
}

// ask returns the beginning of the answer to a request, and closes c. Errors are refusals.
func ask(c net.Conn, request string) []byte {
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(100 * time.Millisecond))
	_, _ = io.WriteString(c, request)
	answer, _ := io.ReadAll(io.LimitReader(c, 8192))
	return answer
}
