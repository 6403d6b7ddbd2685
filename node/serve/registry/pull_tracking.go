package registry

import (
	"net/http"
	"strconv"

	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// newRequestState returns the state for a new request, with a context that identifies the client for pull tracking.
// host is the upstream registry that the listener mirrors, and ns is the one in the ?ns= parameter. Either may be "".
func (r *Registry) newRequestState(w http.ResponseWriter, req *http.Request, host, ns string) *requestState {
	ctx, client := transfers.WithClient(req.Context(), pullAgent(req), req.RemoteAddr)
	return &requestState{w: newStallWriter(w, r.Stall), req: req.WithContext(ctx), client: client, host: host, ns: ns}
}

// trackRead starts counting the bytes sent of a blob with the given size. isStored is false while it downloads.
func (x *requestState) trackRead(size int64, isStored bool) {
	x.size = size
	x.client.StartSending(size, isStored)
	if count := x.w.count; count != nil { // nil for pushed blobs
		x.w.count = func(n int64) {
			x.sent += n
			x.client.AddSent(n)
			count(n)
		}
	}
}

// finishRead records in the node's pull history whether the client received all requested bytes of a blob.
func (x *requestState) finishRead(err error) {
	whole := err == nil
	if x.w.status == http.StatusOK || x.w.status == http.StatusPartialContent {
		whole = whole && x.sent >= x.contentLength()
		var from int64
		if ranges := parseRanges(x.req.Header.Get("Range"), x.size); x.w.status == http.StatusPartialContent && len(ranges) > 0 {
			from = ranges[0].from
		}
		x.client.SetRange(from, min(from+x.sent, x.size), min(from+x.contentLength(), x.size))
	}
	x.client.Finish(whole, err)
}

// contentLength returns the number of blob bytes that the response should deliver.
func (x *requestState) contentLength() int64 {
	n, err := strconv.ParseInt(x.w.Header().Get("Content-Length"), 10, 64)
	if err != nil {
		return x.size // it is sent compressed
	}
	return n
}
