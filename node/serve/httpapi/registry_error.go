package httpapi

import "net/http"

// RefuseClient rejects a request with err in the registry error format, which clients display.
func RefuseClient(w http.ResponseWriter, err error) { refuseRegistryClient(w, err) }
