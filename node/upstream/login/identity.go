package login

import (
	"sync/atomic"
	"time"
)

// An Identity selects the credentials that requests to a registry may carry. The zero value allows none.
type Identity struct {
	Node   bool   // the node's logins, client certificates and configured headers
	Client Client // replaces the node's logins for its repository, if it has credentials; needs Node
	// Fresh ignores the node's cached tokens, which outlive a revoked login. Other requests keep using them.
	Fresh bool
	// SkipMirrors leaves out the mirrors that "dockchain setup" has passed on, which may hold logins of their own.
	SkipMirrors bool
	// Signs rejects the old answers of a registry that is itself a node, because the caller signs what it reads.
	Signs bool
	// Uncounted downloads no manifest from a host that has announced a pull limit. Its mirrors are still asked.
	Uncounted bool
	// MirrorWait, if set, is how long passed-on mirrors may take before the registry is asked too.
	MirrorWait time.Duration
}

// Key is equal for identities that send the same credentials. It does not reveal them.
func (id Identity) Key() string {
	key := "anonymous"
	if id.Node {
		key = "node" + id.Client.ID()
	}
	if id.SkipMirrors {
		key += " without mirrors"
	}
	return key
}

// Anonymous returns id without its credentials.
func (id Identity) Anonymous() Identity {
	return Identity{SkipMirrors: id.SkipMirrors, Uncounted: id.Uncounted, MirrorWait: id.MirrorWait}
}

// Sent is a set of facts about a successful request: which endpoint answered it, and which credentials it really
// carried, at any step of a redirect. A token counts as a credential if one was needed to obtain it.
type Sent uint32

// The facts in a Sent.
const (
	SentNode       Sent = 1 << iota // credentials of the node
	SentClient                      // credentials of a client
	SentToMirror                    // they went to one of the machine's mirrors
	SentElsewhere                   // they went to another host, after a redirect, or the content is a private network's
	SentRedirected                  // they followed a redirect on the same host, perhaps to another repository

	ViaOtherHost      // a mirror or an alias from hosts.toml answered
	ViaPassedOnMirror // it was a mirror that [Identity.SkipMirrors] leaves out
	ViaUnverified     // the endpoint may use plain HTTP, or any certificate
)

// IsAnonymous reports whether the request carried no credentials.
func (s Sent) IsAnonymous() bool { return s&(SentNode|SentClient) == 0 }

// A Trace collects what requests have sent. It is safe for concurrent use. A nil Trace collects nothing.
type Trace struct{ sent atomic.Uint32 }

// Add records what one request has sent.
func (t *Trace) Add(s Sent) {
	if t != nil {
		t.sent.Or(uint32(s))
	}
}

// Sent returns the union of all that was added.
func (t *Trace) Sent() Sent { return Sent(t.sent.Load()) }
