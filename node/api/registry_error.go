package api

import "net/http"

// RefuseClient turns a client of the registry away, in the form that it shows to its user.
func RefuseClient(w http.ResponseWriter, err error) { refuseClient(w, err) }
