package audiencerule

import (
	"cmp"
	"fmt"
)

// An Offer describes images that are about to go to the network.
type Offer struct {
	Releases []string `json:"releases,omitempty"` // the names to publish, as me/REPO[:TAG]
	Shares   []string `json:"shares,omitempty"`   // the images of other registries to share
	Signs    []Sign   `json:"signs,omitempty"`    // what the caller knows about the network that its user means
	Caller   Caller   `json:"caller,omitempty"`   // "command", "push" or nothing; it selects the words of the hint
	// Keeper is the address of the node that may know earlier releases, or "none". The default is the node's setting.
	Keeper string `json:"keeper,omitempty"`
}

// Caller says how the images are offered.
type Caller string

const (
	API     Caller = ""
	Command Caller = "command"
	Push    Caller = "push"
)

// A Ruling says whether images may go to the network.
type Ruling struct {
	Refused bool   `json:"refused"`          // whether the node would refuse the offer
	Reason  string `json:"reason,omitempty"` // why they are refused, or else a warning
	Hint    string `json:"hint,omitempty"`   // how to choose either audience
}

// String returns the reason with its hint, or "" if there is nothing to say.
func (v Ruling) String() string {
	if v.Reason == "" {
		return ""
	}
	return v.Reason + "; " + v.Hint
}

// Ruling returns d with a hint for the caller. localNames maps the names of the node's private networks to what the
// node calls them.
func (d Decision) Ruling(caller Caller, localNames map[string]string) Ruling {
	if d.Reason == "" {
		return Ruling{}
	}
	return Ruling{Refused: d.Refuses, Reason: d.Reason, Hint: d.hint(caller, localNames)}
}

func (d Decision) hint(caller Caller, localNames map[string]string) string {
	s := d.sign
	if d.isSameName {
		return "for the private network, start a node with its invitation in a new data directory; " +
			"for the open one, remove that value and start the node without it"
	}
	var private, open string
	switch name := cmp.Or(localNames[s.Network], s.Network, "NETWORK"); caller {
	case Command:
		private, open = "add --network "+name, "add --network "+d.network
		if s.Kind == Request {
			open += ", or repeat run --detach with it"
		}
	case Push:
		private = fmt.Sprintf("write %s/me/ instead of me/, in repo set and in the push", name)
		open = "repeat run --detach with --network " + d.network
		if s.Kind != Invitation && !s.isRemembered { // only a new start removes the others
			open = "stop the node and start it with --network " + d.network
		}
	default:
		private, open = "set the header Dockchain-Network to "+name, "set it to "+d.network
	}
	switch _, isMember := localNames[s.Network]; {
	case s.Kind == Empty && !s.AtStart:
		return "give it a value, remove it, or choose that audience with --network " + d.network
	case s.Network == "":
		private = "for a private network, join it and " + private
	case isMember:
		private = "for the members of " + s.Network + ", " + private
	case s.Kind == Invitation:
		private = "for the members of " + s.Network + ", use dockchain network join, and then " + private
	default:
		private = "for " + s.Network + ", use a data directory or a key for CI of that network"
	}
	return private + "; for " + Readers(d.network) + ", " + open
}
