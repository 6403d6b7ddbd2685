package registry

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/api/pushredirect"
)

const (
	schemeProbeTimeout = 10 * time.Second
	// plainHostTTL is how long a registry without TLS is remembered, so that a push waits for a silent port 443 once.
	plainHostTTL  = time.Minute
	maxPlainHosts = 64
)

// schemeProber finds out which insecure registries have no TLS, as containerd does without the node.
type schemeProber struct {
	transport *http.Transport
	now       func() time.Time
	plain     *lru.LRU[string, time.Time] // when each host was found to lack TLS
}

func newSchemeProber(stack sockets.Stack, now func() time.Time) *schemeProber {
	return &schemeProber{
		transport: &http.Transport{
			Proxy:               http.ProxyFromEnvironment,
			DialContext:         sockets.DialFunc(stack, net.Dialer{Timeout: schemeProbeTimeout / 2}),
			TLSClientConfig:     &tls.Config{InsecureSkipVerify: true}, // the client verifies its own connection
			TLSHandshakeTimeout: schemeProbeTimeout,
			DisableKeepAlives:   true,
		},
		now:   now,
		plain: lru.New[string, time.Time](maxPlainHosts),
	}
}

// schemeFor returns the scheme for redirecting req to the URL to. Other machines always get that of to, or they could
// scan the node's network.
func (p *schemeProber) schemeFor(req *http.Request, to *url.URL) string {
	client, _ := netip.ParseAddrPort(req.RemoteAddr) // an invalid address is not loopback
	mayFallBack := req.Header.Get(pushredirect.FallbackHeader) == "http" && client.Addr().IsLoopback()
	if mayFallBack && p.lacksTLS(req.Context(), to) {
		return "http"
	}
	return to.Scheme
}

// lacksTLS reports whether the registry answers without TLS, or has no port in its name and port 443 is closed.
func (p *schemeProber) lacksTLS(ctx context.Context, registry *url.URL) bool {
	if found, ok := p.plain.Get(registry.Host); ok && p.now().Sub(found) < plainHostTTL {
		return true
	}
	err := p.ping(ctx, registry.Host)
	_, isPlain := errors.AsType[tls.RecordHeaderError](err)
	opErr, _ := errors.AsType[*net.OpError](err)
	_, isUnknownName := errors.AsType[*net.DNSError](err)
	isClosed := opErr != nil && opErr.Op == "dial" && !isUnknownName && ctx.Err() == nil
	if isPlain || (isClosed && registry.Port() == "") {
		p.plain.Set(registry.Host, p.now())
		return true
	}
	return false
}

func (p *schemeProber) ping(ctx context.Context, host string) error {
	ctx, cancel := context.WithTimeout(ctx, schemeProbeTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+host+"/v2/", nil)
	if err != nil {
		return err
	}
	res, err := p.transport.RoundTrip(req)
	if err != nil {
		return err
	}
	return res.Body.Close()
}
