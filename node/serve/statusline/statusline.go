// Package statusline refuses a HEAD request with the reason in the status line, because its response has no body:
//
//	HTTP/1.1 403 Forbidden: pulling quay.io/org/app:1: verification failed: …
//
// containerd, and Docker with its image store, resolve a tag with HEAD and show users only this line. From 2.2 on,
// containerd repeats the request as a GET after a 403.
package statusline

import (
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode/utf8"
)

// MaxReason is the number of bytes after which a reason is cut.
const MaxReason = 1000

// Send responds to the HEAD request req with the status, the reason and w's headers, and closes the connection. It
// reports false and sends nothing for other methods, and where no status line can be written, as in HTTP/2. timeout
// limits the time spent writing the response.
func Send(w http.ResponseWriter, req *http.Request, status int, reason string, timeout time.Duration) bool {
	if req.Method != http.MethodHead || req.ProtoMajor != 1 {
		return false
	}
	conn, buf, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return false
	}
	defer conn.Close()
	h := w.Header()
	h.Set("Connection", "close")
	h.Set("Date", time.Now().UTC().Format(http.TimeFormat))

	// Errors below only mean that the client has left.
	_ = conn.SetDeadline(time.Now().Add(timeout))
	_, _ = fmt.Fprintf(buf, "HTTP/1.1 %d %s: %s\r\n", status, http.StatusText(status), sanitize(reason))
	_ = h.Write(buf)
	_, _ = buf.WriteString("\r\n")
	_ = buf.Flush()
	return true
}

// sanitize turns untrusted text into one line of at most MaxReason bytes.
func sanitize(text string) string {
	text = strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r == utf8.RuneError {
			return ' '
		}
		return r
	}, text)
	for len(text) > MaxReason {
		_, size := utf8.DecodeLastRuneInString(text)
		text = text[:len(text)-size]
	}
	return text
}
