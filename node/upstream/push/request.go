package push

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/upstream/authorretry"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// layerTimeout is how long a registry may be silent while it receives or stores a layer.
const layerTimeout = 2 * time.Minute

// A request describes one request to the registry, which can be sent several times.
type request struct {
	method      string
	url         *url.URL
	contentType string
	body        Blob  // the zero value for none
	want        []int // the statuses of success
	inUpload    bool  // url names an upload; whoever knows it may be able to write
	isForLayer  bool  // it sends or commits a layer
}

// String names q without an upload's ID or state.
func (q request) String() string {
	if q.inUpload {
		return q.method + " of an upload to " + q.url.Host
	}
	return q.method + " https://" + q.url.Host + q.url.Path
}

func (q request) timeout() time.Duration {
	if q.isForLayer {
		return layerTimeout
	}
	return authorretry.AnswerTimeout
}

func (q request) isRead() bool { return q.method == http.MethodGet || q.method == http.MethodHead }

// follows reports whether status redirects q without changing its method.
func (q request) follows(status int) bool {
	switch status {
	case http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		return true
	case http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther:
		return q.isRead()
	}
	return false
}

// build opens q's body, which the transport closes.
func (q request) build(ctx context.Context) (*http.Request, error) {
	req := &http.Request{Method: q.method, URL: q.url, Header: http.Header{}}
	if q.isRead() {
		req.Header.Set("Accept", ocispec.MediaTypeImageManifest+", */*")
	}
	if q.contentType != "" {
		req.Header.Set("Content-Type", q.contentType)
	}
	if q.body.Size > 0 {
		body, err := q.body.Open()
		if err != nil {
			return nil, fmt.Errorf("opening the blob: %w", err)
		}
		req.Body, req.ContentLength = body, q.body.Size
	}
	return req.WithContext(ctx), nil
}

// check returns a *statusError unless res means success. isRenewed says that the next attempt gets a new token.
func (q request) check(res *http.Response, isRenewed bool) error {
	if slices.Contains(q.want, res.StatusCode) {
		return nil
	}
	body, _ := io.ReadAll(res.Body) // it is in memory
	text := string(body)
	for _, secret := range q.secrets(res.Request) {
		text = strings.ReplaceAll(text, secret, "…")
	}
	res.Body = io.NopCloser(strings.NewReader(text))
	answer := response.Read(res)
	if answer.Form == response.Text {
		answer.Reason = response.OneLine(text)
	}
	return &statusError{answer: answer, mayHaveExpired: isRenewed, isWrite: !q.isRead()}
}

// secrets returns the parts of sent that must not appear in an error, although the registry may repeat them.
func (q request) secrets(sent *http.Request) []string {
	const minSecret = 8 // shorter ones would match ordinary words
	_, credentials, _ := strings.Cut(sent.Header.Get("Authorization"), " ")
	secrets := []string{credentials}
	if q.inUpload {
		secrets = append(secrets, path.Base(sent.URL.Path))
		query := sent.URL.Query()
		query.Del("digest")
		for _, values := range query {
			secrets = append(secrets, values[0], url.QueryEscape(values[0]))
		}
	}
	return slices.DeleteFunc(secrets, func(s string) bool { return len(s) < minSecret })
}
