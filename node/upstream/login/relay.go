package login

import (
	"fmt"
	"net/http"
	"strings"
)

// DoAs sends req with the credentials that client c has sent, and answers no challenge. Only [Config.Registry] gets
// the credentials. Requests to the targets of its redirects carry none.
func (k *Authorizer) DoAs(c Client, req *http.Request, scope string, send Send) (*http.Response, error) {
	to := originOf(req.URL)
	if c.authorization == nil || !k.isPrimary(to) || !k.maySendCredentials(to) {
		return send(withAuthorization(req, ""))
	}
	res, err := send(withAuthorization(req, c.authorization()))
	if err == nil {
		offered := parseChallenges(res.Header.Values("WWW-Authenticate"))
		k.recordChallenges(tokenKey{to, scope}, offered, c.HasToken() || k.Challenge(scope) != "")
	}
	return res, err
}

// Challenge returns the last challenge of [Config.Registry] for scope as a WWW-Authenticate header, or "" if there
// was none.
func (k *Authorizer) Challenge(scope string) string {
	header, _ := k.challenges.Get(scope)
	return header
}

// LearnChallenge makes sure that [Authorizer.Challenge] knows the registry's challenge, if it has one. A rate limit may
// come before any. req is a request for scope, and is not sent.
func (k *Authorizer) LearnChallenge(req *http.Request, scope string, send Send) {
	if k.Challenge(scope) == "" {
		offered, _ := challengesOf(req, &http.Response{}, send) // without one, the client gets the limit's error
		k.recordChallenges(tokenKey{originOf(req.URL), scope}, offered, false)
	}
}

// recordChallenges saves the best of the offered challenges for [Authorizer.Challenge]. It ignores the targets of
// redirects, which must not choose where a client sends its password. It also ignores Basic in a rejection of
// credentials: Harbor answers so although its usual scheme is Bearer.
func (k *Authorizer) recordChallenges(u tokenKey, offered []challenge, isRejection bool) {
	header := formatChallenge(offered)
	showsUsualScheme := !isRejection || strings.HasPrefix(header, "Bearer ")
	if header != "" && k.isPrimary(u.origin) && showsUsualScheme {
		k.challenges.Set(u.scope, header)
	}
}

// formatChallenge returns one of the offered challenges as a header. It prefers Bearer, with which a client does not
// reveal its password to the node. It omits the error parameter, which concerns a single request.
func formatChallenge(offered []challenge) (header string) {
	for _, c := range offered {
		switch {
		case c.scheme == "bearer" && c.params["realm"] != "":
			header = "Bearer " + c.formatParam("realm")
			for _, name := range []string{"service", "scope"} {
				if c.params[name] != "" {
					header += "," + c.formatParam(name)
				}
			}
			return header
		case c.scheme == "basic":
			header = "Basic " + c.formatParam("realm")
		}
	}
	return header
}

func (c challenge) formatParam(name string) string {
	return fmt.Sprintf(`%s="%s"`, name, strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(c.params[name]))
}
