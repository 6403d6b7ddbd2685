package p2p

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/dockchains/dockchain/internal/sentinel"
)

// Message size limits, in bytes.
const (
	MaxGossip   = 1104 << 10 // one gossip message
	MaxEvidence = 2304 << 10 // one gossip message with evidence against an author
	MaxValue    = 256 << 10  // the value of a DHT record
	MaxKey      = 256        // the key of a DHT record
	MaxRequest  = 64 << 10   // the payload of a direct request
	MaxAnswer   = 8 << 20    // the payload of a response, for any operation
)

// Sentinel errors. Those with a code can be sent to peers: if a request handler returns one, wrapped or not, the
// requester gets a [*RemoteError] that matches it with errors.Is.
var (
	ErrNotFound    = errors.New("not found")               // no such item or DHT record; code "not-found"
	ErrBusy        = sentinel.ErrPeerBusy                  // code "busy": over the peer's limit of concurrent requests
	ErrBadRequest  = errors.New("bad request")             // the request is invalid; code "bad-request"
	ErrTooLarge    = sentinel.ErrMessageTooLarge           // a local or remote size limit is exceeded; code "too-large"
	ErrDenied      = errors.New("denied")                  // the peer refuses the request; code "denied"
	ErrUnknownOp   = errors.New("unknown operation")       // the peer has no handler for the request; code "unknown-op"
	ErrInternal    = errors.New("internal error")          // the peer's handler failed; code "internal"
	ErrBadFrame    = errors.New("malformed frame")         // a peer's request or response cannot be parsed
	ErrNoPeers     = errors.New("no peers to ask")         // the routing table is empty
	ErrBlocked     = errors.New("peer is blocked")         // the peer was banned with Host.Block
	ErrAddrInUse   = fmt.Errorf("%w", syscall.EADDRINUSE)  // another program uses the listen address
	ErrBadRecord   = errors.New("bad record")              // key or value of a DHT record out of bounds
	ErrStale       = errors.New("a newer record is known") // PutValue was given an outdated DHT record
	ErrRelayBudget = sentinel.ErrRelayBudget               // this node or the peer has used up Config.RelayBytes
	ErrKeyMode     = errors.New("key file is readable by others")
	ErrBadKey      = errors.New("key file is damaged")
)
