package preheat

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	// MaxResponse is the maximum size, in bytes, of a peer's response to a request to prefetch an image.
	MaxResponse = 16 << 10
	// maxText limits each string in a preheat response, in bytes.
	maxText = 1000
	// maxImageName limits the bytes in a requested reference or magnet link. Magnet links can contain many addresses.
	maxImageName = 16 << 10
)

// States of a response.
const (
	stateWaiting = "waiting"
	stateRunning = "running"
	stateDone    = "done"
	stateFailed  = "failed"
)

// query asks a peer to prefetch an image and report its progress. The first query with a given ID starts the
// fetch. Unknown fields are ignored, for compatibility between versions.
type query struct {
	ID       string `json:"id"`    // identifies the preheat command
	Image    string `json:"image"` // the image to fetch, as a reference or magnet link
	Platform string `json:"platform,omitempty"`
	Load     bool   `json:"load,omitempty"`
	Stop     bool   `json:"stop,omitempty"` // cancels the prefetch request with this ID
}

type response struct {
	State  string  `json:"state"` // waiting, running, done or failed
	Done   int64   `json:"done"`  // bytes fetched so far
	Total  int64   `json:"total"`
	Digest string  `json:"digest,omitempty"`
	Took   float64 `json:"seconds,omitempty"`
	Code   string  `json:"code,omitempty"`
	Why    string  `json:"why,omitempty"`
	Old    string  `json:"old,omitempty"`
}

func decodeQuery(b []byte) (q query, err error) {
	if err := json.Unmarshal(b, &q); err != nil {
		return q, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	if q.ID == "" || len(q.ID) > 64 || q.Image == "" || len(q.Image) > maxImageName || len(q.Platform) > 100 {
		return q, fmt.Errorf("%w: nothing to fetch", api.ErrMalformed)
	}
	return q, nil
}

func decodeResponse(b []byte) (a response, err error) {
	if err := json.Unmarshal(b, &a); err != nil {
		return a, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	if !slices.Contains([]string{stateWaiting, stateRunning, stateDone, stateFailed}, a.State) || a.Done < 0 || a.Total < 0 ||
		!(a.Took >= 0) ||
		(a.Digest != "" && image.CheckDigest(digest.Digest(a.Digest)) != nil) {
		return a, fmt.Errorf("%w: invalid preheat response", api.ErrMalformed)
	}
	for _, s := range []*string{&a.Code, &a.Why, &a.Old} {
		*s = strings.Map(func(r rune) rune {
			if !unicode.IsPrint(r) {
				return -1
			}
			return r
		}, strings.ToValidUTF8(*s, ""))
		*s = strings.ToValidUTF8((*s)[:min(len(*s), maxText)], "")
	}
	return a, nil
}
