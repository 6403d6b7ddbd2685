package upstream

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// maxTags bounds an answer in bytes. Some registries give all that they know of each
// image with its tags.
const maxTags = 32 << 20

// Tags gets a page of the tags of a repository. The query says which, as the registry
// wants it: n and last, or what next was before. An empty next is that of the last page.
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
		return nil, nil, fmt.Errorf("%w: reading a list of tags: %w", ErrUnreachable, err)
	}
	if len(b) > maxTags {
		return nil, nil, fmt.Errorf("%w: a list of tags of more than %d bytes", ErrUnreachable, maxTags)
	}
	var list struct {
		Tags []string `json:"tags"`
	}
	if err := json.Unmarshal(b, &list); err != nil {
		return nil, nil, fmt.Errorf("%w: its list of tags cannot be read: %w", ErrUnreachable, err)
	}
	return list.Tags, nextPage(res.Header.Values("Link")), nil
}

// nextPage reads the query of the next page out of Link headers (RFC 8288). Where the
// link leads otherwise is not followed.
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

// isNext finds rel="next" among the parameters of a link.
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
