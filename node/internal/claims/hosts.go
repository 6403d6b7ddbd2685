package claims

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/reach"
)

// answerWithin bounds a question to a host, with its redirects.
const answerWithin = 5 * time.Second

var errNear = errors.New("it is on this machine or in a private network, where nodes ask only with --local-links")

// answer is what a host said.
type answer struct {
	author   ledger.AuthorID
	digest   digest.Digest // of the image that a registry has in its place
	registry bool          // the domain has one
	away     bool          // it said neither yes nor no
	problem  string        // the address, what came of it, and the way out
}

// hosts asks them, anonymously. Strangers choose the names, so it goes only to public addresses.
type hosts struct {
	Surroundings
	direct, proxied *http.Transport
	registries      *upstream.Client
}

func newHosts(cfg Config, s Surroundings) *hosts {
	h := &hosts{Surroundings: s}
	h.proxied = &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: cfg.Roots}, DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10,
	}
	h.direct = h.proxied.Clone()
	if h.direct.Proxy, h.direct.DialContext = nil, cfg.Dial; cfg.Dial != nil {
		h.proxied.Proxy = nil
	} else {
		h.direct.DialContext = (&net.Dialer{Control: h.control}).DialContext
	}
	h.registries = upstream.New(upstream.Config{Transport: h, CertDirs: []string{}})
	return h
}

// control sees each address that is dialled, whatever DNS said before.
func (h *hosts) control(_, address string, _ syscall.RawConn) error {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	return h.mayReach(at.Addr())
}

func (h *hosts) mayReach(a netip.Addr) error {
	if d := reach.Of(a); d == reach.Public || h.LocalLinks && d > reach.Link && !a.Unmap().IsUnspecified() {
		return nil
	}
	return errNear
}

// RoundTrip implements http.RoundTripper.
func (h *hosts) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Scheme != "https" {
		return nil, errors.New("it leads to an address without TLS")
	}
	req = req.Clone(req.Context())
	req.Header.Set("User-Agent", h.UserAgent)
	if h.proxied.Proxy == nil {
		return h.direct.RoundTrip(req)
	}
	if via, err := h.proxied.Proxy(req); err == nil && via == nil {
		return h.direct.RoundTrip(req)
	}
	all, _ := net.DefaultResolver.LookupNetIP(req.Context(), "ip", req.URL.Hostname()) // perhaps only the proxy finds it
	for _, a := range all {
		if err := h.mayReach(a); err != nil {
			return nil, err
		}
	}
	return h.proxied.RoundTrip(req)
}

func (h *hosts) ask(ctx context.Context, name string) answer {
	switch nameproof.KindOf(name) {
	case nameproof.Domain:
		return h.askDomain(ctx, name)
	case nameproof.GitHub:
		return h.askGitHub(ctx, name)
	}
	return h.askRegistry(ctx, name)
}

// askRegistry asks by HEAD, which registries do not count as a pull, unless that tells no digest.
func (h *hosts) askRegistry(ctx context.Context, name string) answer {
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), answerWithin)
	defer cancel()
	place := nameproof.Place(name)
	ref, err := upstream.ParseRef(place)
	if err != nil {
		return answer{problem: err.Error()}
	}
	d, err := h.registries.Head(ctx, ref)
	if d == "" && err == nil {
		manifest, _, failed := h.registries.Manifest(ctx, ref)
		d, err = manifest.Digest, failed
	}
	switch {
	case err == nil:
		return answer{digest: d, problem: fmt.Sprintf("%s is %s, which is not the image of an author who claims %s; push it again with dockchain author claim %[3]s", place, d, name)}
	case errors.Is(err, upstream.ErrNotFound):
		return answer{problem: fmt.Sprintf("%s does not exist (404); push it with dockchain author claim %s", place, name)}
	case errors.Is(err, upstream.ErrDenied) && ref.Host == "ghcr.io":
		return answer{problem: place + " is private or does not exist (denied); new packages are private: on GitHub, open the package dockchain, then Package settings, Change visibility"}
	case errors.Is(err, upstream.ErrDenied):
		return answer{problem: place + " is private or does not exist (denied); make that repository public"}
	}
	return unanswered(place, err)
}
