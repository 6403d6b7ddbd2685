// Package guests implements a public, read-only registry for people who do not run a node, with a web page for each
// repository.
//
//	docker pull images.alice.example/app:1.0        a release of this node's author
//	docker pull images.alice.example/bob/app:1.0    another author's release, if the owner exposes it
//	https://images.alice.example/app                the repository's page
//
// The [Server] accesses the node only through [Images]. [VisibleImages] implements that interface from the local disk:
// it starts no fetch, queries no registry and uses no login. A blob is served only under the name of an exposed image
// that contains it.
//
// A request passes through listener.go (connections, TLS), server.go (routes, host, method, password), visitors.go and
// traffic.go (limits), and ends in registry.go or page.go. Guests' addresses are kept only in memory, in visitors.go.
package guests
