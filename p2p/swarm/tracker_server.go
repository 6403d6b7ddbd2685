package swarm

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// The BitTorrent port also acts as an HTTP tracker (BEP 3) for local torrents. Magnet links list it, because many
// clients ignore x.pe. It returns only this node; clients find each other by peer exchange.
const (
	maxAnnounce  = 8 << 10 // request size limit in bytes
	announceWait = 1800    // announce interval in seconds
)

// isAnnounce reports whether r starts with an HTTP GET, and returns a reader that replays the peeked bytes.
func isAnnounce(r io.Reader) (bool, io.Reader, error) {
	const get = "GET "
	head := make([]byte, len(get))
	_, err := io.ReadFull(r, head)
	return string(head) == get, io.MultiReader(bytes.NewReader(head), r), err
}

// handleAnnounce serves one tracker request and closes c.
func (s *Swarm) handleAnnounce(c net.Conn, r io.Reader) {
	defer c.Close()
	local, err := netip.ParseAddrPort(c.LocalAddr().String())
	if err == nil {
		_, err = c.Write(announceResponse(r, local, func(ih metainfo.Infohash) bool { return s.loadFor("", ih) }))
	}
	if err != nil {
		s.log.Debug("cannot answer a tracker request", "err", err)
	}
}

// announceResponse reads a tracker request and returns the HTTP response. If the callback has accepts the torrent, the
// response lists this node's address, at. An IP and port in the Host header replace that address, because the client
// may have come through NAT.
func announceResponse(r io.Reader, at netip.AddrPort, has func(metainfo.Infohash) bool) []byte {
	req, err := http.ReadRequest(bufio.NewReader(io.LimitReader(r, maxAnnounce)))
	if err != nil || req.URL.Path != swarmdefs.AnnouncePath {
		return []byte("HTTP/1.0 404 Not Found\r\nContent-Length: 0\r\n\r\n")
	}
	if asked, err := netip.ParseAddrPort(req.Host); err == nil && asked.Port() != 0 {
		at = asked
	}
	const refusal = "torrent is not available here"
	body := fmt.Sprintf("d14:failure reason%d:%se", len(refusal), refusal)
	if hash := req.URL.Query().Get("info_hash"); len(hash) == len(metainfo.Infohash{}) && has(metainfo.Infohash([]byte(hash))) {
		ip, key := at.Addr().Unmap().AsSlice(), "5:peers"
		if len(ip) == net.IPv6len { // BEP 7
			key = "5:peers0:6:peers6"
		}
		peer := append(ip, byte(at.Port()>>8), byte(at.Port())) // BEP 23
		body = fmt.Sprintf("d8:completei1e10:incompletei0e8:intervali%de%s%d:%se", announceWait, key, len(peer), peer)
	}
	return fmt.Appendf(nil, "HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}
