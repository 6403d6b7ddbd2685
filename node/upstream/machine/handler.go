package machine

import (
	"encoding/json"
	"errors"
	"net/http"
)

// RefuseUnknown wraps the node's registry. It refuses containerd's requests for a registry with [ErrUnknownKey], also
// those that the cache could answer.
func (d Dir) RefuseUnknown(registry http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := d.Hosts(r.URL.Query().Get("ns")); errors.Is(err, ErrUnknownKey) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusForbidden)
			reason := map[string]string{"code": "DENIED", "message": err.Error()}
			_ = json.NewEncoder(w).Encode(map[string]any{"errors": []any{reason}}) // fails only if the client left
			return
		}
		registry.ServeHTTP(w, r)
	})
}
