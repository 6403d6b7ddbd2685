package api

import "net/http"

// GuardClients wraps a loopback registry's handler with Host and Origin checks. See [Door.Clients].
func GuardClients(next http.Handler, hosts ...string) http.Handler {
	return Door{Hosts: hosts}.Clients(next)
}
