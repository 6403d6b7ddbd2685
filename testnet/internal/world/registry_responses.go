package world

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
)

// A blobResponse records a response with a blob or manifest.
type blobResponse struct {
	time, ip, request string
	bytes             int64 // guarded by Registry.mu
}

// recordResponse returns a writer that counts the bytes of blob d that answer req.
func (r *Registry) recordResponse(w http.ResponseWriter, req *http.Request, d digest.Digest) http.ResponseWriter {
	res := &blobResponse{time: r.w.timestamp(), request: req.Method + " " + cmp.Or(req.Header.Get("Range"), "all")}
	res.ip, _, _ = net.SplitHostPort(req.RemoteAddr)
	r.mu.Lock()
	defer r.mu.Unlock()
	if user := r.tokenOf(req).user; user != "" {
		res.request += " as " + user
	}
	r.sent[d] = append(r.sent[d], res)
	return countingWriter{w, r, res}
}

type countingWriter struct {
	http.ResponseWriter
	registry *Registry
	response *blobResponse
}

func (w countingWriter) Write(b []byte) (int, error) {
	n, err := w.ResponseWriter.Write(b)
	w.registry.mu.Lock()
	defer w.registry.mu.Unlock()
	w.response.bytes += int64(n)
	return n, err
}

// Unwrap is for [http.ResponseController].
func (w countingWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Responses lists when the registry sent which bytes of img to whom, for the end of a failure's message.
func (r *Registry) Responses(img *Image) string {
	names := map[string]string{}
	for _, m := range r.w.members {
		names[m.Host.IP().String()] = m.name
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var text strings.Builder
	for _, d := range slices.Sorted(maps.Keys(img.Blobs)) {
		fmt.Fprintf(&text, "\nresponses for %.15s, which has %d bytes:", d, img.Blobs[d])
		for _, res := range r.sent[d] {
			fmt.Fprintf(&text, "\n%8s %s %s: %d bytes", res.time, cmp.Or(names[res.ip], res.ip), res.request, res.bytes)
		}
	}
	return text.String()
}
