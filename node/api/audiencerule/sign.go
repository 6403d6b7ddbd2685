package audiencerule

// A Sign shows which network a user means.
type Sign struct {
	Kind    Kind   `json:"kind"`              // "network", "default", "key", "invitation", "name", "request" or "empty"
	Source  Source `json:"source"`            // 0 for a flag, 1 for a variable or a key for CI, 2 for a setting
	Network string `json:"network,omitempty"` // the network that the sign points to, if that is known
	Text    string `json:"text"`              // a clause for messages, such as "--as is empty"
	// AtStart is true if the sign comes from the node's start, and not from the command.
	AtStart bool `json:"-"`

	isRemembered bool // it comes from a command that found the node running, and the next such command can replace it
}

// Kind says what a [Sign] is.
type Kind string

const (
	// Named is --network, the API's header, DOCKCHAIN_NETWORK or the setting network.
	Named Kind = "network"
	// Default is the setting default_network or its variable. It never speaks against a network, because a command
	// that goes elsewhere has overridden it, and pushes ignore it.
	Default Kind = "default"
	// Key is a key for CI, which belongs to one network.
	Key Kind = "key"
	// Invitation is an invitation to a private network, whether it is valid or not.
	Invitation Kind = "invitation"
	// PrivateName is an image whose own name begins with a private network of the node.
	PrivateName Kind = "name"
	// Request is a later "run --detach" whose flag, variable or key is for another network than the running node's.
	// The node may have other users, so it stops only new repositories, as an invitation does.
	Request Kind = "request"
	// Empty is an empty value where a real one could have chosen a private network.
	Empty Kind = "empty"
)

// Source says where a [Sign] was given. A smaller value is nearer.
type Source int

const (
	Flag Source = iota
	Variable
	Setting
)

func (s Sign) isNearerThan(other Sign) bool {
	if s.AtStart != other.AtStart {
		return other.AtStart
	}
	return s.Source < other.Source
}

// names reports whether s asks for network by its name.
func (s Sign) names(network string) bool {
	return s.Network == network && (s.Kind == Named || s.Kind == Default || s.Kind == Key)
}

// showsName reports whether the user has written the name of network in s. A key for CI does not show that name.
func (s Sign) showsName(network string) bool { return s.names(network) && s.Kind != Key }

// InvitationSign returns the sign for an invitation. lead begins its text, as in "the node was started with". network is ""
// if the invitation cannot be read.
func InvitationSign(source Source, lead, network string) Sign {
	text := lead + " an invitation to a private network"
	if network != "" {
		text = lead + " an invitation to the private network " + network
	}
	return Sign{Kind: Invitation, Source: source, Network: network, Text: text}
}
