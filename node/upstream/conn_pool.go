package upstream

import (
	"crypto/tls"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
)

// A bodyKind says what a request downloads, and so which connection it needs.
type bodyKind int

const (
	smallBody  bodyKind = iota
	firstRange          // of a large blob
	laterRange
)

// A connPool gives each range of a large blob its own TCP connection, because storage limits the speed of each one.
// HTTP/2 would put them all on one connection, and make manifests wait behind them.
type connPool struct {
	shared     *http.Transport        // uses HTTP/2 where it can
	separate   *http.Transport        // uses only HTTP/1.1
	http1Hosts *lru.LRU[string, bool] // whether a host last answered shared with HTTP/1
	isTaken    atomic.Bool            // a first range is using shared, to save a handshake
}

func (s *hostClient) newPool(dial dialFunc, certs *tls.Config, handshakeTimeout time.Duration) *connPool {
	transport := func(http2 bool) *http.Transport {
		return &http.Transport{
			Proxy:                  s.c.proxy,
			TLSClientConfig:        certs.Clone(), // the transport adds its protocols
			ForceAttemptHTTP2:      http2,
			MaxIdleConnsPerHost:    s.c.cfg.PerHost,
			IdleConnTimeout:        30 * time.Second,
			TLSHandshakeTimeout:    handshakeTimeout,
			HTTP2:                  &http.HTTP2Config{SendPingTimeout: pingInterval},
			DisableCompression:     true, // blobs must arrive byte for byte
			MaxResponseHeaderBytes: 64 << 10,
			DialContext:            dial.withReadAhead,
		}
	}
	return &connPool{shared: transport(true), separate: transport(false), http1Hosts: lru.New[string, bool](maxHosts)}
}

func (p *connPool) send(req *http.Request, kind bodyKind) (*http.Response, error) {
	if isHTTP1, _ := p.http1Hosts.Get(req.URL.Host); kind == smallBody || isHTTP1 || req.URL.Scheme == "http" {
		return p.sendShared(req)
	}
	if kind == laterRange || p.isTaken.Swap(true) {
		return sendOver(p.separate, req)
	}
	release := sync.OnceFunc(func() { p.isTaken.Store(false) })
	res, err := p.sendShared(req)
	if err != nil || res.StatusCode >= http.StatusMultipleChoices {
		release()
		return res, err
	}
	res.Body = releasingBody{res.Body, release}
	return res, nil
}

func (p *connPool) sendShared(req *http.Request) (*http.Response, error) {
	res, err := sendOver(p.shared, req)
	if err == nil {
		p.http1Hosts.Set(req.URL.Host, res.ProtoMajor == 1)
	}
	return res, err
}

func (p *connPool) closeIdle() {
	p.shared.CloseIdleConnections()
	p.separate.CloseIdleConnections()
}

// A releasingBody calls release when it is closed.
type releasingBody struct {
	io.ReadCloser
	release func()
}

func (b releasingBody) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}
