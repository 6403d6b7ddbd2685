package listeners

import "net/http"

// maxConcurrentScrapes limits concurrent scrapes, because each one reads the state of the whole node.
const maxConcurrentScrapes = 4

// OnlyMetrics returns a handler that serves GET /metrics and nothing else.
func OnlyMetrics(metrics http.Handler) http.Handler {
	slots := make(chan struct{}, maxConcurrentScrapes)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
			metrics.ServeHTTP(w, r)
		default:
			http.Error(w, "too many scrapes at once", http.StatusServiceUnavailable)
		}
	})
	return mux
}
