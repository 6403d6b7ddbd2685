package httpapi

import (
	"net/http"
	"slices"
	"strings"
)

// applyForwarded returns a copy of r with the host and scheme from X-Forwarded-Host and X-Forwarded-Proto. These
// headers are trusted only for hosts in d.Hosts.
func (d Door) applyForwarded(r *http.Request) *http.Request {
	out, u := *r, *r.URL
	out.URL, u.Scheme = &u, "" // a scheme in the request line is untrusted
	host := r.Host
	if forwarded := firstForwarded(r.Header, "X-Forwarded-Host"); d.hasHost(forwarded) {
		host = forwarded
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

// hasHost reports whether a host[:port] is one of Hosts.
func (d Door) hasHost(hostport string) bool {
	host := hostOnly(hostport)
	return host != "" && slices.ContainsFunc(d.Hosts, func(h string) bool { return strings.EqualFold(hostOnly(h), host) })
}

// firstForwarded returns the first value of a comma-separated header, which the outermost proxy set.
func firstForwarded(h http.Header, name string) string {
	first, _, _ := strings.Cut(h.Get(name), ",")
	return strings.TrimSpace(first)
}
