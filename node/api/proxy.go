package api

import (
	"net/http"
	"slices"
	"strings"
)

// applyForwarded gives a request as the client of a proxy in front of this listener sent it:
// to the host that X-Forwarded-Host names, with the scheme of X-Forwarded-Proto in its URL.
// That is believed where clients know the listener by one of Hosts, and nowhere else.
func (d Door) applyForwarded(r *http.Request) *http.Request {
	out, u := *r, *r.URL
	out.URL, u.Scheme = &u, "" // that of a request line is the client's invention
	host := r.Host
	if said := firstForwarded(r.Header, "X-Forwarded-Host"); d.hasHost(said) {
		host = said
	}
	if !d.hasHost(host) {
		return &out
	}
	out.Host = host
	if scheme := strings.ToLower(firstForwarded(r.Header, "X-Forwarded-Proto")); scheme == "http" || scheme == "https" {
		u.Scheme = scheme
	}
	return &out
}

// hasHost tells whether a host[:port] is one of Hosts.
func (d Door) hasHost(hostport string) bool {
	host := hostOnly(hostport)
	return host != "" && slices.ContainsFunc(d.Hosts, func(h string) bool { return strings.EqualFold(hostOnly(h), host) })
}

// firstForwarded is what the outermost of several proxies said.
func firstForwarded(h http.Header, name string) string {
	first, _, _ := strings.Cut(h.Get(name), ",")
	return strings.TrimSpace(first)
}
