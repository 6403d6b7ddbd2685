package ports

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

// probeTimeout limits one probe. A node that is still starting accepts connections before it responds.
const probeTimeout = 5 * time.Second

// multistreamHeader opens a libp2p connection, in both directions.
const multistreamHeader = "\x13/multistream/1.0.0\n"

// canProbe reports whether a node can be recognized by its response on l.
func (l Listener) canProbe() bool {
	s, _ := l.socket()
	return l.Setting == "registry" || l.Setting == "mirror" || l.Setting == "api" || (l.Setting == "peer" && !s.isUDP())
}

// isNode reports whether a node responds on l, an address of this machine. Unlike the process table, a probe also
// finds the nodes of other users and in containers.
func (l Listener) isNode(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	s, _ := l.socket()
	if s.ip().IsUnspecified() {
		if s.host = "127.0.0.1"; s.network == "tcp6" {
			s.host = "::1"
		}
	}
	if l.Setting == "peer" {
		return speaksLibp2p(ctx, s.addr())
	}
	return namesDockchain(ctx, "http://"+s.addr()+"/v2/") || namesDockchain(ctx, "https://"+s.addr()+"/v2/")
}

func speaksLibp2p(ctx context.Context, addr string) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	response := make([]byte, len(multistreamHeader))
	if _, err = io.WriteString(conn, multistreamHeader); err == nil {
		_, err = io.ReadFull(conn, response)
	}
	return err == nil && string(response) == multistreamHeader
}

func namesDockchain(ctx context.Context, url string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	// Skipping certificate verification is safe: the probe sends no credentials.
	t := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	res, err := t.RoundTrip(req)
	if err != nil {
		return false
	}
	defer res.Body.Close()
	return res.Header.Get("Server") == "dockchain" ||
		strings.Contains(res.Header.Get("WWW-Authenticate"), `realm="dockchain"`)
}
