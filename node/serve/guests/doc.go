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
//
// # Limits
//
//   - An address is an IPv4 address or an IPv6 /64. It may have 128 connections, and make 2,000 requests at once, then
//     20 a second. A page counts as 10.
//   - 8 downloads of an address and 256 in all run at full speed. Clients ask for many layers at once, so further
//     downloads of an address that has one running trickle until their turn comes. If others use all 256, a new guest
//     waits up to 20 seconds, and then gets 429.
//   - A guest who takes less than 512 KiB in a minute is cut off. A request can have only one range of bytes.
//   - The last hundredth of the day's traffic is kept for pages. A restart does not reset the count.
//   - While the node's own registry answers a request, guests get at most 16 MiB/s together.
//   - An address is forgotten an hour after its last request. Behind a trusted proxy, it is the last one in
//     X-Forwarded-For.
//
// # Pages
//
// A page lists the newest 50 tags. It shows no pull counts, because anyone can inflate them. Its magnet links have no
// addresses, so that a tunnel keeps the node's address private; nodes find the image through the DHT. Pages of other
// people's images ask search engines not to index them or follow their links.
package guests
