package upstream

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// Proxy returns the proxy through which this process reaches HTTPS registries, as SCHEME://HOST[:PORT], or "" if it
// has none. The result never contains credentials.
func Proxy() string {
	via, err := http.ProxyFromEnvironment(&http.Request{URL: &url.URL{Scheme: "https", Host: "registry.invalid"}})
	if err != nil || via == nil {
		return ""
	}
	return proxyName(via)
}

// proxyName returns a proxy's URL without credentials.
func proxyName(via *url.URL) string {
	if strings.Contains(via.Path+via.RawQuery+via.Fragment, "@") {
		return "(invalid URL)" // a password has an unescaped / ? or #, so its beginning was taken for the host
	}
	return via.Scheme + "://" + via.Host
}

type proxiedKey struct{}

// isProxied reports whether ctx belongs to a request whose connection goes to a proxy.
func isProxied(ctx context.Context) bool { return ctx.Value(proxiedKey{}) != nil }

// sendOver sends req with t. If that involves a proxy, it marks the request for isProxied, and errors name the proxy.
func sendOver(t *http.Transport, req *http.Request) (*http.Response, error) {
	via, err := t.Proxy(req)
	if err != nil || via == nil {
		return t.RoundTrip(req)
	}
	res, err := t.RoundTrip(req.WithContext(context.WithValue(req.Context(), proxiedKey{}, true)))
	if err != nil {
		return nil, fmt.Errorf("through the proxy %s: %w", proxyName(via), err)
	}
	return res, nil
}
