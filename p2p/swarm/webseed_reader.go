package swarm

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A webReader reads a byte range of a torrent from a web seed, with one request per file.
type webReader struct {
	ctx      context.Context
	w        *webSeed
	off, end int64

	body  io.ReadCloser
	left  int64 // bytes remaining in body
	timer *time.Timer
	stop  context.CancelFunc
}

func (r *webReader) Read(b []byte) (int, error) {
	if r.off >= r.end {
		return 0, io.EOF
	}
	if r.left == 0 {
		r.close()
		if err := r.open(); err != nil {
			return 0, err
		}
	}
	n, err := r.body.Read(b[:min(int64(len(b)), r.left)])
	r.timer.Reset(r.w.f.s.cfg.Stall)
	r.off, r.left = r.off+int64(n), r.left-int64(n)
	r.w.f.fromWeb.Add(int64(n))
	if err == io.EOF {
		err = nil
		if r.left > 0 {
			err = io.ErrUnexpectedEOF
		}
	}
	return n, err
}

func (r *webReader) close() {
	if r.body != nil {
		r.timer.Stop()
		_ = r.body.Close()
		r.stop()
	}
	r.body = nil
}

// open requests the remaining range, up to the end of the current file.
func (r *webReader) open() error {
	var s metainfo.Span
	for _, s = range r.w.l.Files {
		if s.Offset+s.Size > r.off {
			break
		}
	}
	from := r.off - s.Offset
	to := min(s.Size, r.end-s.Offset)
	ctx, stop := context.WithCancel(r.ctx)
	alarm := time.AfterFunc(r.w.f.s.cfg.Stall, stop)
	body, err := r.w.f.s.webRange(ctx, webURL(r.w.base, r.w.l.Name, s.Path), from, to, s.Size)
	if err != nil {
		alarm.Stop()
		stop()
		return err
	}
	r.body, r.left, r.timer, r.stop = body, to-from, alarm, stop
	return nil
}

// webRange requests bytes [from, to) of the file at u, whose length must be size.
func (s *Swarm) webRange(ctx context.Context, u string, from, to, size int64) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", from, to-1))
	res, err := s.web.Do(req)
	if err != nil {
		return nil, err
	}
	if err := checkRange(res, from, to, size); err != nil {
		_ = res.Body.Close()
		return nil, err
	}
	return res.Body, nil
}

func checkRange(res *http.Response, from, to, size int64) error {
	switch code := res.StatusCode; {
	case code == http.StatusPartialContent:
		gotFrom, gotTo, gotSize, ok := parseContentRange(res.Header.Get("Content-Range"))
		if !ok || gotFrom != from || gotTo != to || (gotSize >= 0 && gotSize != size) {
			return fmt.Errorf("%w: it sent other bytes than requested", errWebGone)
		}
		return nil
	case code == http.StatusOK:
		if from != 0 || to != size || (res.ContentLength >= 0 && res.ContentLength != size) {
			return fmt.Errorf("%w: it does not serve ranges, or the file has another size", errWebGone)
		}
		return nil
	case code == http.StatusTooManyRequests, code >= 500, code == http.StatusRequestTimeout:
		return fmt.Errorf("web seed answers %d", code)
	default:
		return fmt.Errorf("%w: it answers %d", errWebGone, code)
	}
}

func isDigits(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r < '0' || r > '9' })
}

// parseContentRange parses a header such as "bytes 0-99/1000". to is exclusive, and size is -1 if unknown.
func parseContentRange(s string) (from, to, size int64, ok bool) {
	s, ok = strings.CutPrefix(s, "bytes ")
	ends, of, ok2 := strings.Cut(s, "/")
	a, b, ok3 := strings.Cut(ends, "-")
	if !ok || !ok2 || !ok3 || !isDigits(a) || !isDigits(b) || (of != "*" && !isDigits(of)) {
		return 0, 0, 0, false
	}
	from, err := strconv.ParseInt(a, 10, 64)
	to, err2 := strconv.ParseInt(b, 10, 64)
	size = -1
	var err3 error
	if of != "*" {
		size, err3 = strconv.ParseInt(of, 10, 64)
	}
	if err != nil || err2 != nil || err3 != nil || to < from || to+1 < to {
		return 0, 0, 0, false
	}
	return from, to + 1, size, true
}
