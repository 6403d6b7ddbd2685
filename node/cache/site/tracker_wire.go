package site

import (
	"errors"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

var errPeerList = errors.New("invalid list of peers")

// A ticket is a random number that identifies one search for a blob's source. Zero means none.
type ticket uint32

// A queueName selects one of a tracker's queues.
type queueName struct {
	Key      digest.Digest `json:"key"` // see trackerKey
	Zone     string        `json:"zone,omitempty"`
	Registry bool          `json:"registry,omitempty"` // the site-wide queue of nodes about to use the registry
}

// trackRequest adds the sender to a queue. Without a ticket, it only reads the queue.
type trackRequest struct {
	queueName
	Ticket ticket `json:"ticket,omitempty"`
}

func (q trackRequest) Validate() error {
	return errors.Join(image.CheckDigest(q.Key), CheckZone(q.Zone))
}

type queueEntry struct {
	Peer   peer.ID `json:"peer"`
	Ticket ticket  `json:"ticket"`
}

type trackResponse struct {
	Ahead []queueEntry `json:"ahead"` // the nodes that came before the sender, oldest first
}

func (a trackResponse) Validate() error {
	if len(a.Ahead) > maxQueueLength || slices.ContainsFunc(a.Ahead, func(e queueEntry) bool { return e.Peer == "" }) {
		return errPeerList
	}
	return nil
}

// trackersRequest asks a member for its trackers of a key.
type trackersRequest struct {
	Key digest.Digest `json:"key"`
}

func (q trackersRequest) Validate() error { return image.CheckDigest(q.Key) }

// maxListedPeers limits the length of a peerList.
const maxListedPeers = 16

// peerList is a response that names members.
type peerList struct {
	Peers []peer.ID `json:"peers"`
}

func (a peerList) Validate() error {
	if len(a.Peers) > maxListedPeers || slices.Contains(a.Peers, "") {
		return errPeerList
	}
	return nil
}

// relayRequest asks a node from a queue whether it can send a blob from Offset. Ticket is that of its entry. The
// response is a seekResponse.
type relayRequest struct {
	Digest digest.Digest `json:"digest"`
	Offset int64         `json:"at"`
	Ticket ticket        `json:"ticket"`
}

func (q relayRequest) Validate() error {
	if q.Offset < 0 {
		return errors.New("negative offset")
	}
	return image.CheckDigest(q.Digest)
}

// cardRequest asks a member for the signed peer record of another member. The response is the record itself.
type cardRequest struct {
	Peer peer.ID `json:"peer"`
}

func (q cardRequest) Validate() error { return q.Peer.Validate() }
