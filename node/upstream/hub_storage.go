package upstream

import (
	"net/url"
	"strings"
)

// endsPublicCheck reports whether v only checks that a blob is public, and a redirect to next answers that. Docker Hub
// redirects to a blob's file in its storage only if the caller may read the blob, so that file would show no more. Any
// other redirect proves nothing. It may lead to a proxy's login page, or to another registry.
func (v *request) endsPublicCheck(next *url.URL) bool {
	d := v.publicCheck
	if d == "" || !(Ref{Host: v.host}).isHub() || next.Host == v.host {
		return false
	}
	return strings.Contains(next.Path, d.Encoded()) && !strings.Contains(next.Path, "/blobs/"+d.String())
}
