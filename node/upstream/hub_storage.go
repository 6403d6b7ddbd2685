package upstream

import (
	"net/url"
	"strings"

	"github.com/opencontainers/go-digest"
)

// publicCheckKey holds the digest of a blob in the context of a request that only checks whether Docker Hub offers it
// without a login.
type publicCheckKey struct{}

// endsPublicCheck reports whether v is such a check, and a redirect to next answers it. Docker Hub redirects to a blob's
// file in its storage only if the caller may read the blob, so that file would show no more. Any other redirect proves
// nothing. It may lead to a proxy's login page, or to another registry.
func (v *request) endsPublicCheck(next *url.URL) bool {
	d, isCheck := v.ctx.Value(publicCheckKey{}).(digest.Digest)
	if !isCheck || !(Ref{Host: v.host}).isHub() || next.Host == v.host {
		return false
	}
	return strings.Contains(next.Path, d.Encoded()) && !strings.Contains(next.Path, "/blobs/"+d.String())
}
