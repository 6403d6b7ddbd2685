package httpapi

import "net/http"

// router is an http.ServeMux that remembers its patterns.
type router struct {
	*http.ServeMux
	patterns []string
}

// Handle registers h and records the pattern.
func (r *router) Handle(pattern string, h http.Handler) {
	r.patterns = append(r.patterns, pattern)
	r.ServeMux.Handle(pattern, h)
}

// HandleFunc registers h and records the pattern.
func (r *router) HandleFunc(pattern string, h func(http.ResponseWriter, *http.Request)) {
	r.Handle(pattern, http.HandlerFunc(h))
}
