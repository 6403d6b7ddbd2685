package tags

import "time"

// maxRejection is how long old answers are served while a registry rejects all tokens.
const maxRejection = 24 * time.Hour

// tagFacts are all that decides what a pull by tag gets.
type tagFacts struct {
	registry       outcome
	rejectingFor   time.Duration
	isFromMirror   bool // a mirror has answered, whose own upstream may be down
	mayLogIn       bool // the client has sent no credentials yet, and returns with a token if it is challenged
	mayBeLoggedOut bool // the helper has no login, which is also its answer after "docker logout"
	dependsOnNode  bool // the client has no fallback, or cannot use an unusable registry either

	hasImage bool     // this node or a member remembers an image that the client may know
	refusal  *refusal // what the registry said after that image, if it was negative
	isPinned bool
}

// An action is how a pull by tag is answered.
type action int

const (
	passOn        action = iota // the registry's answer or the error, once there is one
	serveOld                    // the remembered image, with a warning
	servePinned                 // the same, with a warning that the tag is gone
	repeatRefusal               // the remembered refusal or deletion
)

// decideTag chooses how to answer a pull by tag. docs/mirrors.md summarizes the rules for users.
func decideTag(f tagFacts) action {
	isDeletedNow := f.refusal == nil && f.registry == missing
	wasDeleted := f.refusal != nil && f.refusal.Missing
	isDeleted := isDeletedNow || wasDeleted
	loginMayHelp := f.registry == limited || f.registry == rejecting || f.registry == helperFailed
	switch {
	case f.registry == answered, f.registry == localFault, f.registry == refused, f.mayBeLoggedOut:
		return passOn
	case f.registry == unusable && !f.dependsOnNode:
		return passOn
	case f.registry == rejecting && f.rejectingFor > maxRejection:
		return passOn
	case f.mayLogIn && loginMayHelp:
		return passOn
	case isDeletedNow && f.isFromMirror && f.hasImage:
		return serveOld
	case isDeleted && f.hasImage && f.isPinned:
		return servePinned
	case f.registry == missing:
		return passOn
	case f.refusal != nil:
		return repeatRefusal
	case f.hasImage:
		return serveOld
	}
	return passOn
}
