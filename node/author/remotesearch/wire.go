package remotesearch

import (
	"encoding/json"
	"fmt"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	opSearch     = "search"
	opNewerHeads = "newer-heads"

	maxResults  = 100                   // proofs in one answer
	maxLogs     = maxAsked * maxResults // logs in one newer-heads request
	maxResponse = 1 << 20               // bytes; a typical proof has 6,000
	// maxProofBytes is the space for proofs in a response. The rest is for the JSON around them.
	maxProofBytes = maxResponse - 64*maxLogs
)

// searchRequest is the part of a query that may leave this node. It has no field for the user's trust or images.
type searchRequest struct {
	Text     string            `json:"text,omitempty"`
	Author   string            `json:"author,omitempty"`
	Repo     string            `json:"repo,omitempty"`
	Tag      string            `json:"tag,omitempty"`
	Platform string            `json:"platform,omitempty"`
	Labels   map[string]string `json:"labels,omitempty"`
	Digest   string            `json:"digest,omitempty"`
	Infohash string            `json:"infohash,omitempty"`
	Group    bool              `json:"group,omitempty"`
	Limit    int               `json:"limit"`
}

// minResults is the least number of results to ask for. It does not depend on the offset, so that all pages of a
// search are cut from the same list.
const minResults = 50

func newSearchRequest(q index.Query) searchRequest {
	// A version line travels as NAME:TAG. It has no field of its own, because requests are decoded strictly.
	if text := q.Text + ":" + q.Tag; q.Line {
		if parsed, err := index.Parse(text); err == nil && parsed.Text == q.Text && parsed.Tag == q.Tag {
			q.Text, q.Tag = text, ""
		}
	}
	return searchRequest{
		Text:     q.Text,
		Author:   q.Author,
		Repo:     q.Repo,
		Tag:      q.Tag,
		Platform: q.Platform,
		Labels:   q.Labels,
		Digest:   q.Digest,
		Infohash: q.Infohash,
		Group:    q.Group,
		Limit:    min(max(q.Limit, minResults), maxResults),
	}
}

func decodeSearchRequest(b []byte) (index.Query, error) {
	var r searchRequest
	if err := peers.DecodeStrict(b, &r); err != nil {
		return index.Query{}, err
	}
	if r.Limit < 1 || r.Limit > maxResults {
		return index.Query{}, fmt.Errorf("%w: the limit must be 1 to %d", api.ErrMalformed, maxResults)
	}
	parsed, err := index.Parse(r.Text)
	if err != nil || parsed.Author != "" {
		return index.Query{}, fmt.Errorf("%w: the text is invalid, or names an author", api.ErrMalformed)
	}
	return index.Query{
		Text:     r.Text,
		Author:   r.Author,
		Repo:     r.Repo,
		Tag:      r.Tag,
		Line:     r.Tag == "" && parsed.Tag != "",
		Platform: r.Platform,
		Labels:   r.Labels,
		Digest:   r.Digest,
		Infohash: r.Infohash,
		Group:    r.Group,
		Limit:    r.Limit,
	}, nil
}

type searchResponse struct {
	Results []wireResult `json:"results,omitempty"`
	More    bool         `json:"more,omitempty"`
}

type wireResult struct {
	Proof     json.RawMessage `json:"proof"`
	OtherTags uint32          `json:"other_tags,omitempty"`
}

func decodeSearchResponse(b []byte, limit int) (searchResponse, error) {
	var r searchResponse
	if err := peers.DecodeStrict(b, &r); err != nil {
		return searchResponse{}, err
	}
	if len(r.Results) > limit {
		return searchResponse{}, fmt.Errorf("%w: %d results, the limit is %d", api.ErrMalformed, len(r.Results), limit)
	}
	return r, nil
}

type headsRequest struct {
	Logs []logVersion `json:"logs,omitempty"`
}

type logVersion struct {
	Author ledger.AuthorID `json:"author"`
	version
}

func decodeHeadsRequest(b []byte) ([]logVersion, error) {
	var r headsRequest
	if err := peers.DecodeStrict(b, &r); err != nil {
		return nil, err
	}
	if len(r.Logs) > maxLogs {
		return nil, fmt.Errorf("%w: %d logs, the limit is %d", api.ErrMalformed, len(r.Logs), maxLogs)
	}
	for _, l := range r.Logs {
		if _, err := ledger.ParseAuthorID(string(l.Author)); err != nil {
			return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
		}
	}
	return r.Logs, nil
}

type headsResponse struct {
	Heads []json.RawMessage `json:"heads,omitempty"`
}

// decodeHead verifies an encoded ledger.Proved, and returns it with the version of its log.
func decodeHead(b []byte) (*ledger.Proved, logVersion, error) {
	p, err := ledger.DecodeProved(b)
	if err != nil {
		return nil, logVersion{}, err
	}
	e, c, err := p.Verify()
	if err != nil {
		return nil, logVersion{}, err
	}
	return p, logVersion{e.Author, provenVersion(e, p, c)}, nil
}
