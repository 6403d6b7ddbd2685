package node

import (
	"net/http"
	"net/http/pprof"
	"strings"
)

const profilesPath = "/debug/pprof/"

// withProfiles serves Go's runtime profiles beside next. They reveal what the node does and cost CPU time, so only the
// owner's unix socket offers them.
func withProfiles(next http.Handler) http.Handler {
	profiles := http.NewServeMux()
	profiles.HandleFunc("GET "+profilesPath, pprof.Index)
	profiles.HandleFunc("GET "+profilesPath+"profile", pprof.Profile)
	profiles.HandleFunc("GET "+profilesPath+"trace", pprof.Trace)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, profilesPath) {
			profiles.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r) // not through the mux, which would redirect unclean paths
	})
}
