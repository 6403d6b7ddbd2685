package registry

import (
	"net/http"
	"strconv"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

// newRequestState is a request that begins, by which the list of pulls knows its client.
func (r *Registry) newRequestState(w http.ResponseWriter, req *http.Request, host, ns string) *requestState {
	ctx, client := transfers.WithClient(req.Context(), req.UserAgent(), req.RemoteAddr)
	return &requestState{w: newStallWriter(w, r.Stall), req: req.WithContext(ctx), client: client, host: host, ns: ns}
}

// trackRead counts what the client gets of a blob of so many bytes.
func (x *requestState) trackRead(size int64) {
	x.size = size
	if count := x.w.count; count != nil { // else it was pushed here
		x.w.count = func(n int64) {
			x.sent += n
			count(n)
		}
	}
}

// finishRead has it noted whether the client got all that it asked for of a blob.
func (x *requestState) finishRead(err error) {
	whole := err == nil
	if x.w.status == http.StatusOK || x.w.status == http.StatusPartialContent {
		whole = whole && x.sent >= x.contentLength()
	}
	x.client.Finish(whole, err)
}

// contentLength is how many bytes of a blob an answer has.
func (x *requestState) contentLength() int64 {
	n, err := strconv.ParseInt(x.w.Header().Get("Content-Length"), 10, 64)
	if err != nil {
		return x.size // it is sent compressed
	}
	return n
}
