package api

import "net/http"

// GuardClients wraps the handler of a registry on a loopback address. It checks the Host and Origin headers, so that
// web pages cannot use the registry. See [Door.Clients].
func GuardClients(next http.Handler, hosts ...string) http.Handler {
	return Door{Hosts: hosts}.Clients(next)
}
