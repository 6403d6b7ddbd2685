package api

import "time"

// ClockStatus compares this node's clock with those of its peers. Some of them may lie, but it takes
// half of them to move the median.
//
// See [Client.Clock].
type ClockStatus struct {
	Now   time.Time `json:"now"`   // the time on this node
	Peers int       `json:"peers"` // number of peers that sent their time
	// Ahead is how far this node's clock is ahead of the peers' median, in seconds.
	Ahead float64 `json:"ahead"`
	// Stepped is how far the clock was set forward since the node started, in seconds; negative: back.
	Stepped float64 `json:"stepped"`
}

// PeerStatus is a peer that this node knows, with its reputation and the reasons for it.
//
// See [Client.Peers].
type PeerStatus struct {
	ID        string   `json:"id"`
	Addrs     []string `json:"addrs,omitempty"`
	Connected bool     `json:"connected"`
	// Name is the peer's host name. Only members of this node's site reveal it.
	Name string `json:"name,omitempty"`
	// Address is the IP:PORT of a direct connection to the peer, if there is one.
	Address string `json:"address,omitempty"`
	// Direction is "in" if the peer connected to this node, "out" if this node connected to it.
	Direction string `json:"direction,omitempty"`
	// Road is the connection's transport: "tcp", "quic", or "relay", which goes through a third node and is slow and
	// limited.
	Road    string `json:"road,omitempty"`
	Near    bool   `json:"near,omitempty"`    // the peer is on this machine or its local network
	Punched bool   `json:"punched,omitempty"` // the connection was made by NAT hole punching
	// Site is set if the peer exchanges cached images with this node: "member" if it proved that it knows the
	// site's secret, otherwise "neighbour".
	Site      string  `json:"site,omitempty"`
	LatencyMS float64 `json:"latency_ms,omitempty"`
	BytesFrom int64   `json:"bytes_from,omitempty"` // verified bytes received from the peer in the last day
	// BytesTo is the image traffic sent to the peer in the last day, since this node started.
	BytesTo int64    `json:"bytes_to,omitempty"`
	Agent   string   `json:"agent,omitempty"`
	Score   float64  `json:"score"` // the peer's reputation: -1 worst, 0 unknown, 1 best
	Reasons []string `json:"reasons,omitempty"`
}
