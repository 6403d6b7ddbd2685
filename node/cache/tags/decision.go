package tags

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// maxRejection is how long old answers are served while a registry rejects all tokens.
const maxRejection = 24 * time.Hour

// An outcome is the class of a registry's answer for a tag.
type outcome int

const (
	answered   outcome = iota
	localFault         // this node failed, which says nothing about the registry
	down               // unreachable, silent, 5xx, or an error page
	limited            // 429
	rejecting          // 401 to its own tokens, for all public repositories
	refused
	missing
	helperFailed // it requires a login, and the credential helper gave none
	unusable     // this node rejects its certificate or plain HTTP, which a client may accept
)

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

// isOutage reports whether o means that the registry gave no usable answer about the tag: neither an image, nor a
// refusal, nor a deletion.
func (o outcome) isOutage() bool {
	return o == down || o == limited || o == rejecting || o == helperFailed || o == unusable
}

// outcomeOf classifies err, the result of one request to a registry, as a success, a refusal, an outage and so on. It
// sends no request, so it misses what only further ones can show, such as that the registry rejects all tokens.
func outcomeOf(err error) outcome {
	res := response.Of(err)
	switch {
	case err == nil:
		return answered
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE), errors.Is(err, api.ErrOffline):
		return localFault
	case errors.Is(err, login.ErrHelperFailed):
		return helperFailed
	case response.IsUntrusted(err):
		return unusable
	case res.Status == http.StatusPreconditionFailed:
		return refused
	case res.Form == response.Page, res.Form == response.Text && res.Status == http.StatusNotFound:
		return down
	case errors.Is(err, api.ErrRegistryNotFound):
		return missing
	case upstream.IsAccessDenied(err):
		return refused
	case errors.Is(err, api.ErrRegistryRateLimited):
		return limited
	case errors.Is(err, api.ErrUpstream), errors.Is(err, api.ErrRegistryUnreachable),
		errors.Is(err, api.ErrPrivateAddress):
		return down
	}
	return localFault
}

// A fault says how a request with the outcome down has failed.
type fault int

const (
	noFault      fault = iota // another outcome, or an answer that the request itself may have caused
	noConnection              // also silence
	serverError
	errorPage
)

func faultOf(err error) fault {
	res := response.Of(err)
	limit, isLimited := errors.AsType[*upstream.RateError](err)
	_, isUnresolved := errors.AsType[*net.DNSError](err)
	switch {
	case isLimited && limit.Busy: // 503 with Retry-After
		return serverError
	case err == nil, outcomeOf(api.UpstreamError(err)) != down:
	case res.Status == http.StatusUnauthorized, res.Status == http.StatusTooManyRequests:
	case res.Status >= http.StatusInternalServerError, res.ReadOnly && !res.FromTokenServer:
		return serverError
	case res.Status != 0:
		return errorPage
	case upstream.IsAway(err), isUnresolved:
		return noConnection
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET): // as by a load balancer without servers
		return noConnection
	}
	return noFault
}

// mayBeErrorPage reports whether err may come from a proxy instead of the registry. A request for /v2/ tells which.
func mayBeErrorPage(err error) bool {
	res, o := response.Of(err), outcomeOf(err)
	isBareForbidden := o == refused && res.Status == http.StatusForbidden && res.Form != response.JSON
	return o == missing || isBareForbidden
}
func mayBeLoggedOut(err error) bool { return errors.Is(err, login.ErrHelperHasNoLogin) }

// ErrRegistrySilent means that the node has stopped waiting for a registry's first byte, either after a timeout or
// because another node has the content.
var ErrRegistrySilent = fmt.Errorf("%w: it has sent nothing yet", api.ErrRegistryUnreachable)
