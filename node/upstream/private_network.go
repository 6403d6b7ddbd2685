package upstream

import (
	"fmt"
	"net/http"
	"strings"
)

// PrivateHeader is in every answer of the registry of a private network. That registry may want no login, and yet gives
// nothing to everybody.
const PrivateHeader = "Dockchain-Private"

// privateKey is the registry with the first word of a name: one registry may serve several networks.
func privateKey(ref Ref) string {
	host, path, _ := strings.Cut(ref.Repository(), "/")
	first, _, _ := strings.Cut(path, "/")
	return host + "/" + first
}

// checkPrivateHeader remembers that an answer is from a private network, and keeps it from those who ask without a login.
func (c *Client) checkPrivateHeader(ref Ref, res *http.Response, err error) (*http.Response, error) {
	if err != nil || res.Header.Get(PrivateHeader) == "" {
		return res, err
	}
	c.private.Store(privateKey(ref), true)
	if !c.anonymous {
		return res, nil
	}
	discard(res)
	return nil, fmt.Errorf("%w: %s belongs to a private network", ErrDenied, ref.Repository())
}

// IsPrivate reports whether a registry has said since the start that a repository belongs to a private network.
func (c *Client) IsPrivate(ref Ref) bool {
	_, is := c.private.Load(privateKey(ref))
	return is
}
