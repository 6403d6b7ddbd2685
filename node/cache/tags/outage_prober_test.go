package tags

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

func TestOutageProber(t *testing.T) {
	t.Parallel()
	status := func(code int) error { return &response.Error{Status: code, Err: api.ErrRegistryUnreachable} }
	dial := func(err error) error { return &net.OpError{Op: "dial", Err: err} }
	for name, c := range map[string]struct {
		answers []error // the last one repeats
		isDown  bool
	}{
		"refused connection": {[]error{dial(syscall.ECONNREFUSED)}, true},
		"air gap":            {[]error{dial(&net.DNSError{IsNotFound: true})}, true},
		"timeout":            {[]error{context.DeadlineExceeded}, true},
		"5xx":                {[]error{status(500), status(503)}, true},
		"a hiccup":           {[]error{status(503), status(503), status(401)}, false},
		"healthy":            {[]error{nil}, false},
		"401":                {[]error{status(401)}, false},
		"404":                {[]error{status(404)}, false},
		"429":                {[]error{&upstream.RateError{}}, false},
		"helper":             {[]error{login.ErrHelperFailed}, false},
		"unknown CA":         {[]error{fmt.Errorf("%w: %w", api.ErrRegistryUnreachable, x509.UnknownAuthorityError{})}, false},
		"no descriptors":     {[]error{dial(syscall.EMFILE)}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var sent atomic.Int32
			var isBack atomic.Bool
			o := newOutageProber(fakeTarget{withLogin: errNoLogin, anonymous: func() error {
				if isBack.Load() {
					return status(401)
				}
				return c.answers[min(int(sent.Add(1)), len(c.answers))-1]
			}})
			defer o.rounds.StopAll()
			if got := o.confirm(t.Context(), app); got != c.isDown {
				t.Errorf("%s: down is %t", name, got)
			}
			synctest.Wait()
			if isBack.Store(true); o.confirm(t.Context(), app) {
				t.Errorf("%s: the outage outlasts an answer", name)
			}
		})
	}
}

type fakeTarget struct {
	anonymous       func() error
	withLogin, root error
}

func (f fakeTarget) ping(context.Context, upstream.Ref) error               { return f.root }
func (f fakeTarget) askAnonymously(context.Context, upstream.Ref) error     { return f.anonymous() }
func (f fakeTarget) askWithLogin(context.Context, upstream.Ref) error       { return f.withLogin }
func (f fakeTarget) tokenServerFailsAll(context.Context, upstream.Ref) bool { return false }

func TestScopeOfOutages(t *testing.T) {
	t.Parallel()
	status := func(code int) error { return &response.Error{Status: code, Err: api.ErrRegistryUnreachable} }
	denied := &response.Error{Status: 401, Err: api.ErrRegistryDenied}
	hidden := &response.Error{Status: 404, Err: api.ErrRegistryNotFound}
	page := &response.Error{Status: 403, Err: api.ErrRegistryDenied, Form: response.Page}
	late := context.DeadlineExceeded
	for name, c := range map[string]struct {
		anonymous, withLogin, root error
		want                       outageScope
	}{
		"a firewall":                   {late, late, late, ofHost},
		"one slow repository":          {late, late, nil, ofRepository},
		"5xx for all":                  {status(503), status(503), status(503), ofRepository},
		"5xx behind the login":         {denied, status(503), nil, behindLogin},
		"an expired login":             {denied, denied, nil, noOutage},
		"a limited login":              {denied, api.ErrRegistryRateLimited, nil, noOutage},
		"an ingress without a route":   {hidden, hidden, status(404), ofRepository},
		"a proxy's page":               {page, errNoLogin, status(403), ofRepository},
		"a page for those without one": {page, nil, status(403), noOutage},
		"a hidden repository":          {hidden, errNoLogin, nil, noOutage},
		"the same, with a rate limit":  {hidden, errNoLogin, status(429), noOutage},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := newOutageProber(fakeTarget{func() error { return c.anonymous }, c.withLogin, c.root})
			defer o.rounds.StopAll()
			other := app
			other.Repo += "2"
			got, isDown := o.probe(t.Context(), app), o.confirm(t.Context(), app)
			if got != c.want || isDown != (got != noOutage) || o.isDown(other) != (got == ofHost) {
				t.Errorf("%s: got %d, want %d; down: %v, and the next repository: %v", name, got, c.want, isDown, o.isDown(other))
			}
		})
	}
}

func TestOwnDistrustIsNoOutage(t *testing.T) {
	t.Parallel()
	for cause, want := range map[error]action{
		&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}: passOn,
		tls.RecordHeaderError{}: passOn,
		&tls.CertificateVerificationError{Err: x509.CertificateInvalidError{Reason: x509.Expired}}: serveOld,
	} {
		err := api.UpstreamError(cause)
		if got := decideTag(tagFacts{registry: outcomeOf(err), hasImage: true}); got != want || faultOf(err) != noFault {
			t.Errorf("%v: got action %d and fault %d", cause, got, faultOf(err))
		}
	}
}
