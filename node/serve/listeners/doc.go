// Package listeners decides where a node listens and which clients it serves. A [Mux] splits one port between local
// and remote clients, a [RangeFilter] admits remote clients by address, and [RemoteClients] limits them to public
// images.
package listeners
