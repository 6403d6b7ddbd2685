package registry

import (
	"net/http"
	"net/textproto"
	"strconv"
	"strings"

	"github.com/opencontainers/go-digest"
)

// rangeExpecter is a downloading blob that fetches first what its client waits for.
type rangeExpecter interface {
	// ExpectRange announces, before the first read, that the bytes [from, to) will be read. It is called for each range.
	ExpectRange(from, to int64)
}

// maxExpectedRanges limits the ranges of one request that are announced one by one.
const maxExpectedRanges = 2048

// A byteRange is the bytes [from, to) of a blob.
type byteRange struct{ from, to int64 }

// responseRanges returns the ranges of blob d that http.ServeContent sends in response to req, and without a valid one
// the whole blob. A HEAD needs one byte, which shows that the blob is available.
func responseRanges(req *http.Request, d digest.Digest, size int64) []byteRange {
	if req.Method == http.MethodHead {
		return []byteRange{{0, min(1, size)}}
	}
	if tag := req.Header.Get("If-Range"); tag == "" || strings.HasPrefix(tag, strconv.Quote(d.String())) {
		if ranges := parseRanges(req.Header.Get("Range"), size); len(ranges) > 0 {
			return ranges[:min(len(ranges), maxExpectedRanges)]
		}
	}
	return []byteRange{{0, size}}
}

// parseRanges returns the ranges of a Range header that overlap a blob of size bytes. It returns none if the header is
// malformed, or if the ranges add up to more than the blob.
func parseRanges(header string, size int64) (ranges []byteRange) {
	specs, ok := strings.CutPrefix(header, "bytes=")
	if !ok {
		return nil
	}
	var total int64
	for spec := range strings.SplitSeq(specs, ",") {
		if textproto.TrimString(spec) == "" {
			continue
		}
		start, end, ok := rangeBounds(spec, size)
		if !ok || end-start > size-total {
			return nil
		}
		if start < end {
			ranges = append(ranges, byteRange{start, end})
		}
		total += end - start
	}
	return ranges
}

// rangeBounds returns the part of a blob that a range such as "0-499", "500-" or "-500" covers. It may be empty.
func rangeBounds(spec string, size int64) (from, to int64, ok bool) {
	first, last, ok := strings.Cut(spec, "-")
	first, last = textproto.TrimString(first), textproto.TrimString(last)
	start, startErr := strconv.ParseInt(first, 10, 64)
	end, endErr := strconv.ParseInt(last, 10, 64)
	switch {
	case first == "":
		return size - min(end, size), size, endErr == nil && end >= 0
	case !ok || startErr != nil:
		return 0, 0, false
	case last == "" || start >= size:
		return min(start, size), size, true
	}
	return start, min(end, size-1) + 1, endErr == nil && start <= end
}
