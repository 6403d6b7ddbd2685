package registry

import (
	"net/http"
	"strings"
)

// pullAgent returns the user agent by which req is matched to its pull. Ollama uses three in one pull.
func pullAgent(req *http.Request) string {
	switch {
	case isOllama(req):
		return "ollama"
	case isImagetools(req):
		return "buildx " + req.UserAgent()
	}
	return req.UserAgent()
}

// isImagetools reports whether req is from docker buildx imagetools, which stores no image, but has the user agent of
// containerd's library. So has Debian's containerd. Unlike that, buildx always sends a trace, and knows no mirrors.
func isImagetools(req *http.Request) bool {
	agent := req.UserAgent()
	return strings.HasPrefix(agent, "containerd/") && strings.HasSuffix(agent, "+unknown") &&
		req.Header.Get("Traceparent") != "" && !req.URL.Query().Has("ns")
}

// usesContainerd reports whether req is from a client that is built on containerd's library.
func usesContainerd(req *http.Request) bool {
	return strings.Contains(req.UserAgent(), "containerd") || strings.Contains(req.UserAgent(), "buildkit")
}
