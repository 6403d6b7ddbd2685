package upstream

import (
	"context"
	"fmt"
	"net/http"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// As returns a view of c whose requests carry only the credentials of id, and add to trace what they really sent.
// trace may be nil. The view shares c's connections and limits, and needs no closing.
func (c *Client) As(id login.Identity, trace *login.Trace) *Client {
	return &Client{clientState: c.clientState, identity: id, trace: trace, policy: c.policy}
}

// CheckManifest returns the digest of ref's manifest, if the registry lets the caller read it. It downloads the
// manifest only if a HEAD request is inconclusive.
func (c *Client) CheckManifest(ctx context.Context, ref Ref) (digest.Digest, error) {
	res, err := c.do(ctx, http.MethodHead, ref, "manifests", ref.reference(), acceptAll)
	if err == nil {
		discard(res)
		d := digest.Digest(res.Header.Get("Docker-Content-Digest"))
		if image.CheckDigest(d) == nil && (ref.Digest == "" || ref.Digest == d) {
			return d, nil
		}
	} else if !refusesHead(err) && !response.Of(err).Forbids() { // only a body shows who forbids it, and why
		return "", err
	}
	desc, _, err := c.Manifest(ctx, ref)
	return desc.Digest, err
}

// CheckBlob returns nil if the registry lets the caller read the blob ref.Digest. It requests one byte, and does not
// wait for a download slot. For an outsider, Docker Hub's redirect to its storage is enough.
func (c *Client) CheckBlob(ctx context.Context, ref Ref) error {
	call := blobCall(ref.Digest, nil)
	if c.identity.SkipMirrors && !c.identity.Node {
		call.publicCheck = ref.Digest
	}
	res, err := c.requestBlob(ctx, ref, call, 0, 1)
	if err != nil {
		return err
	}
	defer discard(res)
	return webPage(res)
}

// Challenge returns the WWW-Authenticate header with which ref's registry last asked for a login to the repository.
// It returns "" if there was none, or if [Config.Instead] replaces the registry.
func (c *Client) Challenge(ref Ref) string {
	r, err := c.routeOf(ref)
	if err != nil || r.instead {
		return ""
	}
	return c.hostClient(r.server).keys.Challenge(r.server.pullScope(ref.path()))
}

// pullScope returns the scope of a token for reading a repository at p.
func (p endpoint) pullScope(repo string) string {
	return "repository:" + p.prefix + p.settings().Repository(repo) + ":pull"
}

// askAs sends call with the credentials of one of the node's clients. Only the server to which the client would have
// sent them itself gets them, never a mirror.
func (c *Client) askAs(
	ctx context.Context, client login.Client, r route, ref Ref, call apiCall,
) (*http.Response, error) {
	if r.instead {
		return nil, fmt.Errorf("%w: a login for %s is not sent to its mirror", api.ErrRegistryDenied, ref.Host)
	}
	call.client = &client
	res, err := c.doAt(ctx, r.server, ref.path(), call)
	if e := response.Of(err); IsAccessDenied(err) && !response.HostOf(err).IsStorage && (!e.Forbids() || e.Reason == "") {
		e.Err = fmt.Errorf("%w: %s does not accept the client's login for %s", api.ErrRegistryDenied, ref.Host, ref.Repo)
		return nil, &e
	}
	return res, err
}

// sendAuthorized sends req with the credentials of v's client, or else with the node's, and records them in v.sent.
// isOwn says whether req goes to v's endpoint, rather than to another host after a redirect.
func (v *request) sendAuthorized(req *http.Request, isOwn bool, send login.Send) (*http.Response, error) {
	if v.client != nil {
		v.sent |= login.SentClient
		return v.keys.DoAs(*v.client, req, v.scope, send)
	}
	do := v.keys.Do
	if v.isFresh {
		do = v.keys.DoFresh
	}
	res, loggedIn, err := do(req, v.scope, send)
	if loggedIn || (isOwn && v.hasFixedCredentials(v.to)) {
		v.sent |= login.SentNode
		if !isOwn {
			v.sent |= login.SentElsewhere
		} else if v.to.optional {
			v.sent |= login.SentToMirror
		}
	}
	return res, err
}

// hasFixedCredentials reports whether requests to p carry a client certificate or a header from hosts.toml.
func (s *hostClient) hasFixedCredentials(p endpoint) bool {
	return !s.c.anonymous && (len(s.direct.shared.TLSClientConfig.Certificates) > 0 || len(p.settings().Header) > 0)
}

func (v *request) learnChallenge() {
	ctx, cancel := context.WithTimeout(v.ctx, dialTimeout)
	defer cancel()
	scheme := v.schemes()[0]
	if req, err := http.NewRequestWithContext(ctx, v.method, v.url(scheme).String(), nil); err == nil {
		v.keys.LearnChallenge(req, v.scope, func(r *http.Request) (*http.Response, error) { return v.roundTrip(scheme, r) })
	}
}
