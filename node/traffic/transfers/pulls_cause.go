package transfers

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"

	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// A PullCause says why a pull failed.
type PullCause struct {
	// Kind is blocked, certificate, credential_helper, damaged, denied, disk, errors, left, limited, not_found,
	// unknown_host, unreachable or other.
	Kind string `json:"kind"`
	Host string `json:"host,omitempty"` // the registry, mirror, token server or storage that failed
	Text string `json:"text"`
}

// The kinds of a PullCause.
const (
	CauseBlocked     = "blocked" // by a filter, or by the storage of a registry that has agreed
	CauseCertificate = "certificate"
	CauseHelper      = "credential_helper"
	CauseDamaged     = "damaged"
	CauseDenied      = "denied" // also how registries answer a mistyped name
	CauseDisk        = "disk"
	CauseErrors      = "errors"
	CauseLeft        = "left"
	CauseLimited     = "limited"
	CauseNotFound    = "not_found"
	CauseUnknownHost = "unknown_host"
	CauseUnreachable = "unreachable"
	CauseOther       = "other" // such as the user's own rules
)

// CauseOf classifies err, which has ended a pull from the given registry.
func CauseOf(registry string, err error) PullCause {
	c := PullCause{Kind: kindOf(err), Text: truncate(err.Error(), maxReasonLen)}
	switch c.Kind {
	case CauseLeft:
		c.Text = clientLeft
	case CauseDamaged, CauseDisk, CauseOther:
	default:
		if registry != ReleasedLabel {
			c.Host = cmp.Or(response.HostOf(err).Host, registry)
		}
	}
	return c
}

func kindOf(err error) string {
	res, isStorage := response.Of(err), response.HostOf(err).IsStorage
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	lookup, _ := errors.AsType[*net.DNSError](err)
	isPage := res.Form == response.Page && res.Status != http.StatusPreconditionFailed
	switch {
	case errors.Is(err, context.Canceled):
		return CauseLeft
	case errdefs.IsFull(err):
		return CauseDisk
	case errors.Is(err, errdefs.ErrDamaged):
		return CauseDamaged
	case errors.Is(err, login.ErrHelperFailed):
		return CauseHelper
	case isUntrusted, response.IsUntrusted(err):
		return CauseCertificate
	case lookup != nil && lookup.IsNotFound:
		return CauseUnknownHost
	case errors.Is(err, upstream.ErrRateLimited):
		return CauseLimited
	case errors.Is(err, upstream.ErrPrivateAddress), errors.Is(err, upstream.ErrDenied) && (isStorage || isPage):
		return CauseBlocked
	case errors.Is(err, upstream.ErrDenied), errors.Is(err, errdefs.ErrUpstreamDenied):
		return CauseDenied
	case !isStorage && (errors.Is(err, upstream.ErrNotFound) || errors.Is(err, errdefs.ErrNotFound)):
		return CauseNotFound
	case upstream.IsAway(err) && errors.Is(err, errdefs.ErrUpstream):
		return CauseUnreachable
	case res.Status != 0, errors.Is(err, errdefs.ErrUpstream), errors.Is(err, upstream.ErrUnreachable):
		return CauseErrors
	}
	return CauseOther
}

// IsFault reports whether the node or its way to the registry has failed, rather than the request being wrong.
func (c PullCause) IsFault() bool {
	switch c.Kind {
	case "", CauseDenied, CauseLeft, CauseNotFound, CauseOther:
		return false
	}
	return true
}

// NoteHoldUp says why a pull makes no progress. If its client then gives up, that is the cause.
func (o *TrackedPull) NoteHoldUp(why string) {
	if !o.Cause.IsFault() {
		o.Cause = PullCause{Kind: CauseOther, Text: truncate(why, maxReasonLen)}
	}
	o.AddReason(why)
}

// noteError adds err to the explanation. The first fault is the pull's cause, because later errors follow from it.
func (o *TrackedPull) noteError(err error) {
	c := CauseOf(o.registry, err)
	if o.Cause.Kind == "" || (c.IsFault() && !o.Cause.IsFault()) {
		o.Cause = c
	}
	o.AddReason(c.Text)
}
