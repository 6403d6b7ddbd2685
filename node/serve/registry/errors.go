package registry

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"syscall"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/commandhint"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/serve/statusline"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Error is an error response as defined by the OCI distribution specification.
type Error struct {
	Status  int
	Code    string
	Message string

	verdict bool // rejected by verification or the user's trust rules
}

func (e *Error) Error() string { return e.Message }

func newError(status int, code, message string) *Error {
	return &Error{Status: status, Code: code, Message: message}
}

func badName(why string) *Error   { return newError(http.StatusBadRequest, "NAME_INVALID", why) }
func badDigest(why string) *Error { return newError(http.StatusBadRequest, "DIGEST_INVALID", why) }
func badManifest(why string) *Error {
	return newError(http.StatusBadRequest, "MANIFEST_INVALID", why)
}
func badUpload(why string) *Error {
	return newError(http.StatusBadRequest, "BLOB_UPLOAD_INVALID", why)
}
func noManifest(what string) *Error {
	return newError(http.StatusNotFound, "MANIFEST_UNKNOWN", "no manifest here: "+what)
}
func noBlob(what string) *Error {
	return newError(http.StatusNotFound, "BLOB_UNKNOWN", "no blob here: "+what)
}
func noRepo(name string) *Error {
	return newError(http.StatusNotFound, "NAME_UNKNOWN", "no repository here: "+name)
}

// errorMappings maps internal errors to HTTP statuses and OCI error codes. The first match wins.
var errorMappings = []struct {
	err    error
	status int
	code   string
}{
	{api.ErrSealed, http.StatusForbidden, "DENIED"},
	{api.ErrRejected, http.StatusForbidden, "DENIED"},
	{api.ErrChangedHands, http.StatusForbidden, "DENIED"},
	{api.ErrUnproven, http.StatusForbidden, "DENIED"},
	{api.ErrNotMember, http.StatusForbidden, "DENIED"},
	{blobs.ErrNoUpload, http.StatusNotFound, "BLOB_UPLOAD_UNKNOWN"},
	{blobs.ErrUploadBusy, http.StatusConflict, "BLOB_UPLOAD_INVALID"},
	{blobs.ErrTooManyUploads, http.StatusTooManyRequests, "TOOMANYREQUESTS"},
	{blobs.ErrDigestMismatch, http.StatusBadRequest, "DIGEST_INVALID"},
	{blobs.ErrBadDigest, http.StatusBadRequest, "DIGEST_INVALID"},
	{blobs.ErrSizeMismatch, http.StatusBadRequest, "SIZE_INVALID"},
	{api.ErrNoBlob, http.StatusNotFound, "BLOB_UNKNOWN"},
	// With a 4xx status, clients show the message instead of retrying.
	{api.ErrStorageQuota, http.StatusForbidden, "DENIED"},
	{api.ErrStorageQuota, http.StatusForbidden, "DENIED"},
	{api.ErrDiskFull, http.StatusInsufficientStorage, "UNKNOWN"},
	{api.ErrNoSpace, http.StatusInsufficientStorage, "UNKNOWN"},
	{syscall.ENOSPC, http.StatusInsufficientStorage, "UNKNOWN"},
	{image.ErrTooLarge, http.StatusRequestEntityTooLarge, "SIZE_INVALID"},
	{image.ErrBadManifest, http.StatusBadRequest, "MANIFEST_INVALID"},
	{transfers.ErrBusy, http.StatusTooManyRequests, "TOOMANYREQUESTS"},
	{api.ErrOverQuota, http.StatusTooManyRequests, "TOOMANYREQUESTS"},
	{api.ErrPaused, http.StatusServiceUnavailable, "UNAVAILABLE"},
	{api.ErrOffline, http.StatusServiceUnavailable, "UNAVAILABLE"},
	{api.ErrNotFound, http.StatusNotFound, "MANIFEST_UNKNOWN"},
	{api.ErrUpstreamDenied, http.StatusForbidden, "DENIED"},
	{api.ErrUpstreamLimited, http.StatusTooManyRequests, "TOOMANYREQUESTS"},
	{api.ErrUpstream, http.StatusBadGateway, "UNKNOWN"},
	{api.ErrUnchecked, http.StatusBadGateway, "UNKNOWN"},
	{api.ErrTimeout, http.StatusNotFound, "MANIFEST_UNKNOWN"},
	{api.ErrNoAlias, http.StatusNotFound, "NAME_UNKNOWN"},
	{api.ErrNoNetwork, http.StatusNotFound, "NAME_UNKNOWN"},
	{api.ErrBadRequest, http.StatusBadRequest, "NAME_INVALID"},
}

// toRegistryError converts err to an OCI error. It returns nil for unexpected errors, which are internal faults.
func toRegistryError(err error) *Error {
	var e *Error
	if errors.As(err, &e) {
		return e
	}
	for _, m := range errorMappings {
		if errors.Is(err, m.err) {
			return &Error{Status: m.status, Code: m.code, Message: err.Error(), verdict: isVerdict(m.err)}
		}
	}
	return nil
}

// isVerdict reports whether sentinel means that an image failed verification or the user's trust rules. A client that
// uses the node as a mirror must be shown such an error, instead of a 404 that sends it to the upstream registry.
func isVerdict(sentinel error) bool {
	return sentinel == api.ErrRejected || sentinel == api.ErrChangedHands || sentinel == api.ErrUnproven
}

// spaceAdvice returns what to do about err, a lack of space. The node collects its garbage by itself when space is
// short, so dockchain gc would free nothing.
func spaceAdvice(err error, isGateway bool) string {
	enlarge := "free space on the node's disk"
	if errors.Is(err, api.ErrStorageQuota) {
		enlarge = "raise the node's storage_quota"
	}
	if isGateway {
		return "try again when other pushes have ended, delete the tags of unused build caches, or " + enlarge
	}
	return "remove images with dockchain rm, dockchain unpin or dockchain repo rm, or " + enlarge
}

// writeError sends err as an OCI error response. It logs internal errors, but not client disconnects.
func (r *Registry) writeError(x *requestState, err error) {
	e := toRegistryError(err)
	if e == nil {
		e = toRegistryError(context.Cause(x.req.Context())) // why the request was cancelled
	}
	if e == nil {
		e = newError(http.StatusInternalServerError, "UNKNOWN", "the node could not answer; its log says why")
		switch {
		case errors.Is(err, context.Canceled): // a client that has left does not see this
			e = newError(http.StatusServiceUnavailable, "UNAVAILABLE", "the node is stopping")
		case errors.Is(err, errClient):
			e = badUpload("the request ended early")
		default:
			r.log.Error("request failed", "method", x.req.Method, "path", x.req.URL.Path, "err", err)
		}
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, api.ErrDiskFull) || errors.Is(err, api.ErrStorageQuota) {
		e.Message += "; " + spaceAdvice(err, x.repo.isGateway)
	}
	if errors.Is(err, sentinel.ErrRelayBudget) && x.repo.owner == ownAuthor && !x.isMirrorClient() {
		e.Status = http.StatusFailedDependency // containerd would not show the message of a 404
	}
	e = r.challengeOrFallback(x, e, err)
	if e.Status == http.StatusTooManyRequests {
		x.w.Header().Set("Retry-After", x.retryAfter())
	}
	message := commandhint.InNetwork(e.Message, r.Prefix)
	body, _ := json.Marshal(map[string]any{ // strings always encode
		"errors": []map[string]any{{"code": e.Code, "message": message, "detail": nil}},
	})
	x.w.Header().Set("Content-Type", "application/json")
	x.w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	if status, ok := x.statusWithReason(e, err); ok {
		if sent := statusline.Send(x.w.ResponseWriter, x.req, status, message, x.w.stall); sent {
			x.w.wroteHeader, x.w.status = true, status
			return
		}
	}
	x.w.WriteHeader(e.Status)
	if x.req.Method != http.MethodHead {
		_, _ = x.w.Write(body)
	}
}

// statusWithReason returns the status under which a HEAD request gets e's message in the status line, if it does.
//
// containerd reports every 404 as "not found", and clients retry a 5xx. So another author's release without a holder
// gets 424. The 404 stays where clients act on it: before a push, and when they can fall back to a registry.
func (ex *requestState) statusWithReason(e *Error, err error) (status int, ok bool) {
	lacksHolder := errors.Is(err, api.ErrNoHolderAnswers) || errors.Is(err, sentinel.ErrRelayBudget)
	if lacksHolder && ex.repo.owner == ownAuthor && !ex.isMirrorClient() {
		return http.StatusFailedDependency, true
	}
	return e.Status, e.Status == http.StatusForbidden || e.Status == http.StatusBadGateway
}
