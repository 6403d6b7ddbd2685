package upstream

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// PrivateHeader is set on every response from the registry of a private dockchain network, and on those that a node gives
// to the accounts with its owner's rights. It marks the content as private, even if the registry requires no login.
const PrivateHeader = "Dockchain-Private"

// privateKey returns ref's host and first path component, the key under which a private dockchain network is
// remembered. The host alone is not enough, because one registry may serve several networks.
func privateKey(ref Ref) string {
	host, path, _ := strings.Cut(ref.Repository(), "/")
	first, _, _ := strings.Cut(path, "/")
	return host + "/" + first
}

// checkPrivateHeader records whether a response has PrivateHeader. For the anonymous Client, it turns such a response
// into api.ErrRegistryDenied.
func (c *Client) checkPrivateHeader(ref Ref, res *http.Response, err error) (*http.Response, error) {
	if err != nil || res.Header.Get(PrivateHeader) == "" {
		return res, err
	}
	c.private.Store(privateKey(ref), true)
	if !c.anonymous {
		c.trace.Add(login.SentNode | login.SentElsewhere)
		return res, nil
	}
	discard(res)
	return nil, fmt.Errorf("%w: %s is private to the node that has it", api.ErrRegistryDenied, ref.Repository())
}

// IsPrivate reports whether any response so far has marked ref's repository as part of a private network.
func (c *Client) IsPrivate(ref Ref) bool {
	_, is := c.private.Load(privateKey(ref))
	return is
}
