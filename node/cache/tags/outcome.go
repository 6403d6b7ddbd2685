package tags

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"syscall"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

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
