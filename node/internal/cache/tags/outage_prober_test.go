package tags

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/internal/cache/response"
	"github.com/dockchains/dockchain/node/upstream"
)

func TestOutageProber(t *testing.T) {
	t.Parallel()
	status := func(code int) error { return &response.Error{Status: code, Err: upstream.ErrUnreachable} }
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
		"unknown CA":         {[]error{fmt.Errorf("%w: %w", upstream.ErrUnreachable, x509.UnknownAuthorityError{})}, false},
		"no descriptors":     {[]error{dial(syscall.EMFILE)}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var sent atomic.Int32
			var isBack atomic.Bool
			o := newOutageProber(func(context.Context, upstream.Ref) error {
				if isBack.Load() {
					return status(401)
				}
				return c.answers[min(int(sent.Add(1)), len(c.answers))-1]
			})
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
