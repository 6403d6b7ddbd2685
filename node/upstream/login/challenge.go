package login

import (
	"net/http"
	"strings"
)

const maxChallenge = 16 << 10

// challenge is one authentication scheme offered in a WWW-Authenticate header.
type challenge struct {
	scheme string            // the scheme's name in lower case, such as "bearer"
	params map[string]string // the scheme's parameters, such as realm; keys are in lower case
}

// parseChallenges parses WWW-Authenticate headers (RFC 9110, section 11.6.1). Each header may hold several challenges.
func parseChallenges(headers []string) (out []challenge) {
	for _, h := range headers {
		if len(h) > maxChallenge {
			continue
		}
		for h != "" {
			var item string
			item, h = cutItem(h)
			if scheme, param, ok := cutScheme(item); ok {
				out = append(out, challenge{strings.ToLower(scheme), map[string]string{}})
				item = param
			}
			name, value, ok := strings.Cut(item, "=")
			if ok && len(out) > 0 {
				out[len(out)-1].params[strings.ToLower(strings.TrimSpace(name))] = unquote(strings.TrimSpace(value))
			}
		}
	}
	return out
}

// cutItem cuts at the first comma that is not in quotes.
func cutItem(s string) (item, rest string) {
	quoted, escaped := false, false
	for i := range len(s) {
		switch {
		case escaped:
			escaped = false
		case quoted && s[i] == '\\':
			escaped = true
		case s[i] == '"':
			quoted = !quoted
		case s[i] == ',' && !quoted:
			return strings.TrimSpace(s[:i]), s[i+1:]
		}
	}
	return strings.TrimSpace(s), ""
}

// cutScheme splits a header item into an authentication scheme and its first parameter. It returns false unless item
// starts a new challenge, with a word that is not followed by "=".
func cutScheme(item string) (scheme, param string, ok bool) {
	i := strings.IndexAny(item, " \t=\"")
	if i < 0 {
		return item, "", item != ""
	}
	param = strings.TrimLeft(item[i:], " \t")
	isFollowedByParam := param != "" && param[0] != '=' && param[0] != '"'
	return item[:i], param, i > 0 && isFollowedByParam
}

func unquote(s string) string {
	quoted, is := strings.CutPrefix(s, `"`)
	if !is {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(quoted) && quoted[i] != '"'; i++ {
		if quoted[i] == '\\' && i+1 < len(quoted) {
			i++
		}
		b.WriteByte(quoted[i])
	}
	return b.String()
}

// challengesOf returns the authentication challenges in res. If there are none, it requests /v2/, because some
// registries send challenges only at that endpoint, which Docker requests first.
func challengesOf(req *http.Request, res *http.Response, send Send) ([]challenge, error) {
	if got := parseChallenges(res.Header.Values("WWW-Authenticate")); len(got) > 0 {
		return got, nil
	}
	before, _, ok := strings.Cut(req.URL.Path, "/v2/")
	if !ok {
		return nil, nil
	}
	hello := *req.URL
	hello.Path, hello.RawPath, hello.RawQuery = before+"/v2/", "", ""
	ask, err := http.NewRequestWithContext(req.Context(), http.MethodGet, hello.String(), nil)
	if err != nil {
		return nil, err
	}
	if agent := req.UserAgent(); agent != "" {
		ask.Header.Set("User-Agent", agent)
	}
	answer, err := send(ask)
	if err != nil {
		return nil, err
	}
	discard(answer)
	if answer.StatusCode != http.StatusUnauthorized {
		return nil, nil
	}
	got := parseChallenges(answer.Header.Values("WWW-Authenticate"))
	for _, c := range got {
		delete(c.params, "scope") // a placeholder at /v2/: ghcr.io sends "user/image"
	}
	return got, nil
}
