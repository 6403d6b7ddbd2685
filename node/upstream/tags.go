package upstream

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// maxTags limits the size of a tag list response, in bytes. It is large because some registries include each image's
// metadata.
const maxTags = 32 << 20

// Tags returns a page of a repository's tags. query has the n and last parameters, or is the previous call's next.
// next is empty on the last page.
func (c *Client) Tags(ctx context.Context, ref Ref, query url.Values) (tags []string, next url.Values, err error) {
	what := "list"
	if len(query) > 0 {
		what += "?" + query.Encode()
	}
	res, err := c.do(ctx, http.MethodGet, ref, "tags", what, http.Header{"Accept": {"application/json"}})
	if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()
	if err := webPage(res); err != nil {
		return nil, nil, err
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, maxTags+1))
	if err != nil {
		return nil, nil, fmt.Errorf("%w: reading a list of tags: %w", api.ErrRegistryUnreachable, err)
	}
	if len(b) > maxTags {
		return nil, nil, fmt.Errorf("%w: a list of tags of more than %d bytes", api.ErrRegistryUnreachable, maxTags)
	}
	var list struct {
		Tags []string `json:"tags"`
	}
	if err := json.Unmarshal(b, &list); err != nil {
		return nil, nil, fmt.Errorf("%w: its list of tags cannot be read: %w", api.ErrRegistryUnreachable, err)
	}
	return list.Tags, nextPage(res.Header.Values("Link")), nil
}

// nextPage returns the query of the rel="next" link in Link headers (RFC 8288). It ignores the link's host and path.
func nextPage(links []string) url.Values {
	for rest := strings.Join(links, ", "); ; {
		_, after, ok := strings.Cut(rest, "<")
		if !ok {
			return nil
		}
		target, params, ok := strings.Cut(after, ">")
		if !ok {
			return nil
		}
		params, rest, _ = strings.Cut(params, "<")
		u, err := url.Parse(target)
		if err != nil || !isNext(params) {
			rest = "<" + rest
			continue
		}
		return u.Query()
	}
}

// isNext reports whether a link's parameters include rel="next".
func isNext(params string) bool {
	for _, p := range strings.FieldsFunc(params, func(r rune) bool { return r == ';' || r == ',' }) {
		name, value, _ := strings.Cut(p, "=")
		if strings.EqualFold(strings.TrimSpace(name), "rel") {
			for _, rel := range strings.Fields(strings.Trim(strings.TrimSpace(value), `"`)) {
				if strings.EqualFold(rel, "next") {
					return true
				}
			}
		}
	}
	return false
}
