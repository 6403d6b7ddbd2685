package push

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/node/upstream/response"
)

var (
	errSilent = errors.New("the registry does not answer")
	errCut    = errors.New("the connection broke")
	errNoTLS  = errors.New("nodes check names only over TLS")

	errPrivateAddress = errors.New("the registry points to another server at a private address")
)

// A statusError is an unexpected response from the registry or its token server.
type statusError struct {
	answer response.Error
	// mayHaveExpired means that the registry has rejected a token, and that the next attempt gets a new one.
	mayHaveExpired bool
	isWrite        bool // the request would have changed the repository
}

func (e *statusError) Error() string {
	who := "the registry"
	if e.answer.FromTokenServer {
		who = "its token server"
	}
	text := fmt.Sprintf("%s answers %d %s", who, e.answer.Status, http.StatusText(e.answer.Status))
	if e.answer.Reason != "" {
		text += ": " + e.answer.Reason
	}
	return text
}

// answerOf returns the response from which err stems, or the zero value.
func answerOf(err error) response.Error {
	if e, ok := errors.AsType[*statusError](err); ok {
		return e.answer
	}
	return response.Error{}
}

// IsDenied reports whether err means that the registry or its token server has refused the login, as with 401 or 403.
func IsDenied(err error) bool {
	answer := answerOf(err)
	isBadGrant := answer.FromTokenServer && answer.Status == http.StatusBadRequest // RFC 6749, section 5.2
	return isBadGrant || answer.Refusal() == response.Unauthorized || answer.Refusal() == response.Denied
}

func mayHaveExpired(err error) bool {
	e, ok := errors.AsType[*statusError](err)
	return ok && e.mayHaveExpired
}

func isWrite(err error) bool {
	e, ok := errors.AsType[*statusError](err)
	return ok && e.isWrite
}

func isRateLimited(err error) bool { return answerOf(err).Status == http.StatusTooManyRequests }

// isFault reports whether a request has failed at an unknown point, so that the registry may have processed it.
func isFault(err error) bool {
	return errors.Is(err, errCut) || answerOf(err).Status >= http.StatusInternalServerError
}
