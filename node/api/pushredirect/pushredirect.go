// Package pushredirect defines how a client whose only host is the node pushes to other registries.
//
// containerd downloads blobs from every host in hosts.toml, whatever its capabilities. A registry that is listed for
// pushes would thus supply the images that the node refuses. So the push host is the node too:
//
//	[host."http://127.0.0.1:5000/_push/v2"]
//	  capabilities = ["push"]
//	  header = {dockchain-push = "https://quay.io"}
//	  override_path = true
//
// The node refuses GET there, and answers everything else with a redirect. The client follows it with its own
// login and certificates.
//
// The registry is in a header because upload locations may be relative. containerd resolves those against the node's
// address, which drops the path, and keeps the headers (core/remotes/docker/pusher.go).
//
// An http:// entry must have no ca, client or skip_verify. With one of them, containerd falls back from TLS to plain
// HTTP, also after the redirect (core/remotes/docker/config/hosts.go). The entry of a registry with such settings
// therefore names the node's push listener, which speaks TLS and only redirects.
package pushredirect

import (
	"fmt"
	"net/url"
	"strings"
)

const (
	// Header is the HTTP request header that tells the node where to redirect a push. Its value is the registry's
	// scheme and host, such as https://quay.io.
	Header = "dockchain-push"
	// FallbackHeader has the value "http" for an insecure registry. The node then redirects to plain HTTP if the
	// registry has no TLS, which the client would otherwise find out by itself.
	FallbackHeader = "dockchain-push-fallback"
	// Prefix is prepended to the URL path of a push that the node should redirect to another registry. It keeps such a
	// push apart from those that the node stores itself.
	Prefix = "/_push"
)

// Location returns the URL to which a request with the given value of [Header] is redirected.
func Location(registry string, request *url.URL) (*url.URL, error) {
	to, err := url.Parse(registry)
	if err != nil || to.Host == "" || (registry != "http://"+to.Host && registry != "https://"+to.Host) {
		return nil, fmt.Errorf("the header %s must be https://HOST or http://HOST", Header)
	}
	to.Path, to.RawPath = strings.TrimPrefix(request.Path, Prefix), strings.TrimPrefix(request.RawPath, Prefix)
	query := request.Query()
	query.Del("ns") // meant for mirrors
	to.RawQuery = query.Encode()
	return to, nil
}
