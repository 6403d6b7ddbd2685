package login

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

const pushActions = ":pull,push"

// PullScope returns the scope of a token that reads the repository repo.
func PullScope(repo string) string { return "repository:" + repo + ":pull" }

// PushScope returns the scope of a token that reads and writes the repository repo.
func PushScope(repo string) string { return "repository:" + repo + pushActions }

// A Demand holds the challenges of one response. It serves uploads, which cannot use an [Authorizer]: their requests
// have bodies, and a login that may read says nothing about writing.
type Demand struct {
	by      *url.URL
	offered []challenge
}

// DemandOf returns the challenges in res. If there are none, the Demand is answered with the login itself, because some
// registries ask for credentials only when a client writes.
func DemandOf(res *http.Response) Demand {
	d := Demand{by: res.Request.URL, offered: parseChallenges(res.Header.Values("WWW-Authenticate"))}
	if len(d.offered) == 0 {
		d.offered = []challenge{{scheme: "bearer"}, {scheme: "basic"}}
	}
	if d.by.Path == "/v2/" {
		for _, c := range d.offered {
			delete(c.params, "scope") // a placeholder, as in challengesOf
		}
	}
	return d
}

// Answer returns the Authorization header that answers d with secret, and when it expires. The header is empty if
// secret cannot answer d. A token is requested through send, for scope and for the further scopes in more.
func (d Demand) Answer(
	ctx context.Context, secret Secret, send Send, scope string, more ...string,
) (header string, expires time.Time, _ error) {
	var offered []challenge
	for _, c := range d.offered {
		params := map[string]string{}
		maps.Copy(params, c.params)
		params["scope"] += " " + strings.Join(more, " ")
		offered = append(offered, challenge{c.scheme, params})
	}
	asked := (&http.Request{URL: d.by}).WithContext(ctx)
	k := Authorizer{cfg: Config{Registry: d.by.Host, Now: time.Now}}
	t, err := k.authorize(asked, tokenKey{originOf(d.by), scope}, offered, secret, send)
	return t.header, t.expires, err
}

// HasTokenServer reports whether d names a server that issues tokens.
func (d Demand) HasTokenServer() bool {
	isForToken := func(c challenge) bool { return c.scheme == "bearer" && c.params["realm"] != "" }
	return slices.ContainsFunc(d.offered, isForToken)
}
