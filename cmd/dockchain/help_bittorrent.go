package main

import "github.com/spf13/cobra"

func newBitTorrentTopic() *cobra.Command {
	return &cobra.Command{
		Use:   "bittorrent",
		Short: "Magnet links in any BitTorrent client",
		Long: `Any BitTorrent client can open an image's magnet link. It downloads a directory that is an OCI
image layout, named after the image's digest:

  skopeo copy oci:sha256-1f2e… docker-daemon:app:1.0

The client checks the content against the link, but not who signed the image. To check that, use
dockchain verify. A node can also fetch from ordinary clients, if no other node sends the image
for some seconds. It needs the release for that, which any node that follows the author's log has,
and it checks the digest of every file.

In a link, xt=urn:btih: and 40 hex digits identify the content (BitTorrent version 1). The rest
helps to find it: x.dc lists nodes, tr trackers, x.pe BitTorrent clients, and ws web seeds. If the
link names no tracker, the node itself serves as one, on its port for clients. Version 2
(urn:btmh:) is ignored beside a version 1 infohash, and rejected alone.

Clients and nodes find each other through the addresses in the link, and through:

  --mainline-dht      BitTorrent's DHT. It is on in new data directories of the public network,
                      unless the node listens only on loopback; --mainline-dht=false turns it off.
                      --mainline-bootstrap HOST:PORT replaces the default bootstrap nodes
  --tracker URL       a tracker. Its URL is added to links, unless it has a query or a path other
                      than /announce, which may be your passkey
  --local-discovery   multicast on the local network (BEP 14)
  --web-seed URL      a web server with the layouts as directories (BEP 19). Its URL is added to
                      links

The API of a node is such a web server: <URL of the API>/webseed/ has every image that the node
serves, as sha256-1f2e…/ and sha256-1f2e….torrent, and needs no token. A plain web server with the
same files also works: dockchain fetch NAME --export oci:sha256-1f2e… writes such a directory.
With the .torrent file beside it, a client needs nothing else.

Trackers and web seeds that a link names are contacted only on the public internet. --local-links
also allows this machine and private networks, but never link-local addresses. uTP is not
supported.`,
	}
}
