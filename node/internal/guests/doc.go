// Package guests is the door for people without a node: a listener that faces the internet, with a registry that
// can only be read, and a page for each repository.
//
//	docker pull images.alice.example/app:1.0        a release of this node's author
//	docker pull images.alice.example/bob/app:1.0    one of another author, if the owner shows it
//	https://images.alice.example/app                its page
//
// The [Door] sees nothing of the node but [Images]. [Shown] is that interface over the disk: it starts no fetch, asks no
// registry and uses no login. A file is given only by the name of a shown image that has it.
//
// A request passes listener.go (connections, TLS), server.go (the table of routes, host, method, password), visitors.go
// and traffic.go (limits), and ends in registry.go or page.go. Addresses of guests stay in visitors.go, in memory.
package guests
