package transfers

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// The kinds of a PullCause.
const (
	CauseBlocked     = "blocked" // by a filter, or by the storage of a registry that has agreed
	CauseCertificate = "certificate"
	CauseHelper      = "credential_helper"
	CauseDamaged     = "damaged"
	CauseDisk        = "disk"
	CauseErrors      = "errors"
	CauseLimited     = "limited"
	CauseUnknownHost = "unknown_host"
	CauseUnreachable = "unreachable"
)

// CauseOf classifies err, which has ended a pull from the given registry.
func CauseOf(registry string, err error) api.PullCause {
	c := api.PullCause{Kind: kindOf(err), Text: truncate(err.Error(), maxReasonLen)}
	switch c.Kind {
	case api.CauseLeft:
		c.Text = clientLeft
	case CauseDamaged, CauseDisk, api.CauseOther:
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
		return api.CauseLeft
	case api.IsFull(err):
		return CauseDisk
	case errors.Is(err, api.ErrDamaged):
		return CauseDamaged
	case errors.Is(err, login.ErrHelperFailed):
		return CauseHelper
	case isUntrusted, response.IsUntrusted(err):
		return CauseCertificate
	case lookup != nil && lookup.IsNotFound:
		return CauseUnknownHost
	case errors.Is(err, api.ErrRegistryRateLimited):
		return CauseLimited
	case errors.Is(err, api.ErrPrivateAddress), errors.Is(err, api.ErrRegistryDenied) && (isStorage || isPage):
		return CauseBlocked
	case errors.Is(err, api.ErrRegistryDenied), errors.Is(err, api.ErrUpstreamDenied):
		return api.CauseDenied
	case !isStorage && (errors.Is(err, api.ErrRegistryNotFound) || errors.Is(err, api.ErrNotFound)):
		return api.CauseNotFound
	case upstream.IsAway(err) && errors.Is(err, api.ErrUpstream):
		return CauseUnreachable
	case res.Status != 0, errors.Is(err, api.ErrUpstream), errors.Is(err, api.ErrRegistryUnreachable):
		return CauseErrors
	}
	return api.CauseOther
}

// NoteHoldUp says why a pull makes no progress. If its client then gives up, that is the cause.
func (o *TrackedPull) NoteHoldUp(why string) {
	if !o.Cause.IsFault() {
		o.Cause = api.PullCause{Kind: api.CauseOther, Text: truncate(why, maxReasonLen)}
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
