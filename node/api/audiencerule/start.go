package audiencerule

import (
	"fmt"
	"slices"
)

// earlierCommand is what messages call a command that found the node running.
const earlierCommand = "an earlier run or restart"

// A Start is what a command gives the node that it starts. If the command finds the node running, that node gets the
// same signs through [Start.Request].
type Start struct {
	Names         []Sign // the flag, variables, key and settings that name a network
	HasInvitation bool
	InvitedTo     string // the network of that invitation, or "" if it cannot be read
	Empty         string // a flag, variable or setting that could have chosen a private network, but is empty
}

// IsZero reports whether s has no signs.
func (s Start) IsZero() bool { return len(s.Names) == 0 && !s.HasInvitation && s.Empty == "" }

// Signs returns the signs for a node that has started with s in the open network. hasPublished reports whether its
// author has a release there, and is called only if that matters.
func (s Start) Signs(network string, hasPublished func() bool) []Sign {
	return s.signs(network, hasPublished, "the node was started with", "when the node started")
}

// Request is like [Start.Signs], for a node that was already running. The result is for [RememberRequest].
//
// The node may have other users, so a name or key of another network becomes a [Request]. Names that neither speak
// against the open network nor choose it are left out, so that they do not replace the signs of an earlier command.
func (s Start) Request(network string, hasPublished func() bool) (signs []Sign) {
	r := rule{network, s.Names}
	for _, sign := range s.signs(network, hasPublished, earlierCommand+" gave this node", "in "+earlierCommand) {
		switch {
		case r.namesAnother(sign):
			signs = append(signs, requestFor(sign))
		case sign.Kind == Invitation, sign.Kind == Empty, sign.showsName(network):
			signs = append(signs, sign)
		}
	}
	return signs
}

// signs does the work of Signs and Request. lead begins the text of an invitation, and when ends that of an empty value.
func (s Start) signs(network string, hasPublished func() bool, lead, when string) []Sign {
	signs := slices.Clone(s.Names)
	if s.HasInvitation {
		signs = append(signs, InvitationSign(Setting, lead, s.InvitedTo))
	}
	empty := Sign{Kind: Empty, Text: s.Empty + " was empty " + when}
	switch {
	case s.Empty == "":
	case network == publicNetwork:
		signs = append(signs, empty)
	case !hasPublished(): // the missing invitation may be for a private network of this name
		empty.Network = network
		signs = append(signs, empty)
	}
	return signs
}

func requestFor(name Sign) Sign {
	what := "the name"
	if name.Kind == Key {
		what = "a key for CI"
	}
	text := fmt.Sprintf("%s gave this node %s of the network %.64s", earlierCommand, what, name.Network)
	return Sign{Kind: Request, Network: name.Network, Text: text}
}
