package guests

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/statusline"
)

// httpError is an error response whose text is shown to the guest, by docker or a browser.
type httpError struct {
	status     int
	code, text string
	retryAfter time.Duration
}

func (r *httpError) Error() string { return r.text }

func tooManyRequests(wait time.Duration, format string, args ...any) *httpError {
	return &httpError{http.StatusTooManyRequests, "TOOMANYREQUESTS", fmt.Sprintf(format, args...), wait}
}

func formatWait(wait time.Duration) string { return units.Duration(max(wait, time.Second)) }

// overBudget returns the error for an exhausted daily traffic limit. It says when pulls resume and where else to get
// img.
func (d *Server) overBudget(img Image) *httpError {
	wait := d.traffic.untilTomorrow()
	return tooManyRequests(wait,
		"this node's guest traffic limit of %s a day is reached; it resets at 00:00 UTC, in %s%s",
		units.Bytes(d.Traffic), formatWait(wait), alternativeHint(img))
}

// alternativeHint returns a suffix for error messages that suggests another way to get img, or "".
func alternativeHint(img Image) string {
	switch {
	case img.Magnet != "":
		return ". Any dockchain node can get the image now: dockchain fetch '" + img.Magnet + "'"
	case img.Name != "":
		return ". Its own registry has the image: docker pull " + img.Name + "@" + img.Root.Digest.String()
	}
	return ""
}

// alternativeHintFor returns a suffix for error messages that suggests another way to get the image that q requests. q
// is not yet authenticated, so the result is "" if the server requires a password.
func (d *Server) alternativeHintFor(q *request) string {
	if d.IsUser != nil || q.lastSegment == "" {
		return ""
	}
	img, _, _ := d.find(q) // an unknown image gets no hint
	return alternativeHint(img)
}

// writeError sends an error response without internal details. Hidden images look like images that do not exist.
func (d *Server) writeError(q *request, err error) {
	var r *httpError
	var blocked *blockedError
	switch {
	case errors.As(err, &r):
	case errors.As(err, &blocked):
		r = &httpError{status: http.StatusUnavailableForLegalReasons, code: "DENIED", text: blocked.Error()}
	case isRevoked(err):
		r = &httpError{status: http.StatusForbidden, code: "DENIED", text: "the release " + oneLine(err.Error(), statusline.MaxReason)}
	case errors.Is(err, errHidden), api.IsNotFound(err):
		r = &httpError{status: http.StatusNotFound, code: unknownCode(q.URL.Path), text: "this node has no such image; see the list at " + d.url("")}
	default:
		r = &httpError{status: http.StatusInternalServerError, code: "UNKNOWN", text: "internal error; the node's log has the details"}
		if !errors.Is(err, context.Canceled) {
			d.log.Warn("cannot answer a guest", "err", err)
		}
	}
	if r.status == http.StatusTooManyRequests {
		q.w.Header().Set("Retry-After", strconv.Itoa(int(r.retryAfter.Seconds())+1))
		q.w.Header().Set("Connection", "close")
	}
	if q.isAPI() {
		hasReason := r.status == http.StatusTooManyRequests || r.code == "DENIED"
		if hasReason && statusline.Send(q.w.ResponseWriter, q.Request, r.status, r.text, d.Patience) {
			q.w.status = r.status
			d.traffic.add(headerBytes)
			return
		}
		_ = q.sendJSON(r.status, "application/json", map[string]any{"errors": []map[string]any{{"code": r.code, "message": r.text, "detail": nil}}})
		return
	}
	_ = d.render(q, r.status, "refusal", page{Title: http.StatusText(r.status), NoIndex: true, Text: strings.ToUpper(r.text[:1]) + r.text[1:] + "."})
}

func unknownCode(path string) string {
	switch {
	case strings.Contains(path, "/blobs/"):
		return "BLOB_UNKNOWN"
	case strings.Contains(path, "/manifests/"):
		return "MANIFEST_UNKNOWN"
	}
	return "NAME_UNKNOWN"
}
