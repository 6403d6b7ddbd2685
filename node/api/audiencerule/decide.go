package audiencerule

import (
	"fmt"
	"slices"
)

// publicNetwork is the only name that no private network can have.
const publicNetwork = "public"

// A Decision is the result of [Decide]. The zero value allows the offer, without a warning.
type Decision struct {
	Refuses bool
	Reason  string // why the offer is refused, or else a warning

	network    string
	sign       Sign // the sign that Reason names
	isSameName bool // sign is for a private network with the name of the open one
}

// Decide reports whether signs allow an image to go to the open network.
//
// newRepository returns a repository of the offer that has no release or share in that network yet, or "". Decide
// calls it only if the answer matters, and fails only if it fails.
func Decide(network string, signs []Sign, newRepository func() (string, error)) (Decision, error) {
	r := rule{network, signs}
	refuse := func(s Sign, link string) Decision {
		reason := fmt.Sprintf("%s, %s would reach %s", s.Text, link, Readers(network))
		return Decision{Refuses: true, Reason: reason, network: network, sign: s}
	}
	if s, ok := r.find(r.isPrivateTwin); ok { // naming the network says nothing about which of the two is meant
		d := refuse(s, "but this")
		d.isSameName = true
		return d, nil
	}
	if r.has(r.isChoosingFlag) {
		return Decision{}, nil
	}
	if s, ok := r.find(r.namesAnother); ok {
		return refuse(s, "but this"), nil
	}
	if s, ok := r.find(r.isUnansweredEmpty); ok {
		return refuse(s, "so this"), nil
	}
	s, ok := r.find(r.isUnansweredDoubt)
	if !ok {
		return Decision{}, nil
	}
	// A pipeline may carry an invitation only to pull its base image. Its public repositories must go on.
	repository, err := newRepository()
	if err != nil {
		return Decision{}, fmt.Errorf("looking for earlier releases, because %s: %w", s.Text, err)
	}
	if repository != "" {
		return refuse(s, "but the first image of "+repository), nil
	}
	warning := fmt.Sprintf("%s, but this reaches %s, like the repository's earlier images", s.Text, Readers(network))
	return Decision{Reason: warning, network: network, sign: s}, nil
}

// Readers returns a noun phrase for the people who can read what is published in an open network.
func Readers(network string) string {
	if network == publicNetwork {
		return "everybody in the public network"
	}
	return "anybody who joins the open network " + network
}

// rule holds the input of one decision. Its methods test one sign each.
type rule struct {
	network string
	signs   []Sign
}

func (r rule) has(is func(Sign) bool) bool { return slices.ContainsFunc(r.signs, is) }

func (r rule) find(is func(Sign) bool) (Sign, bool) {
	i := slices.IndexFunc(r.signs, is)
	if i < 0 {
		return Sign{}, false
	}
	return r.signs[i], true
}

// isPrivateTwin reports whether s is an invitation, or the lack of one, for a network with the open one's name.
func (r rule) isPrivateTwin(s Sign) bool {
	return s.Network == r.network && (s.Kind == Invitation || s.Kind == Empty)
}

// isChoosingFlag reports whether s is the command's --network or the API's header, and names the open network.
func (r rule) isChoosingFlag(s Sign) bool {
	return s.Source == Flag && !s.AtStart && s.names(r.network)
}

// namesAnother reports whether s names another network, and no nearer sign names the open one. The name public does not
// count, because no open network has more readers.
func (r rule) namesAnother(s Sign) bool {
	isNarrowerName := s.Kind == Named && s.Network != publicNetwork
	isForAnother := s.Network != r.network && (isNarrowerName || s.Kind == Key)
	overrides := func(other Sign) bool { return other.names(r.network) && other.isNearerThan(s) }
	return isForAnother && !r.has(overrides)
}

// isUnansweredEmpty reports whether s is an empty value, and the command does not say that it is harmless.
func (r rule) isUnansweredEmpty(s Sign) bool {
	var answers []Kind
	switch {
	case s.Kind != Empty:
		return false
	case s.AtStart: // the default network works like the API's header
		answers = []Kind{Default}
	case s.Source == Flag: // a real value would have outranked variables and settings
		answers = []Kind{Key}
	default:
		answers = []Kind{Named, Default, Key}
	}
	return !r.has(func(other Sign) bool {
		return !other.AtStart && other.Network == r.network && slices.Contains(answers, other.Kind)
	})
}

// isUnansweredDoubt reports whether s suggests another network, and the user has not written the open one's name. A
// name that the node was started with does not answer the signs of a later command, and only the command itself can
// answer a request.
func (r rule) isUnansweredDoubt(s Sign) bool {
	isDoubt := s.Kind == Invitation || s.Kind == PrivateName || s.Kind == Request
	answers := func(other Sign) bool {
		isEarlier := s.isRemembered && !other.isRemembered
		isOutdated := other.AtStart && (isEarlier || s.Kind == Request)
		return other.showsName(r.network) && !isOutdated
	}
	return isDoubt && !r.has(answers)
}
