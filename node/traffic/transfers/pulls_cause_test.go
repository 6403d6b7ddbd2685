package transfers

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

func TestCauseOf(t *testing.T) {
	t.Parallel()
	at := func(host string, err error) error {
		return api.UpstreamError(&response.HostError{Host: host, IsStorage: host == "files", Err: err})
	}
	forbidden := &response.Error{Status: 403, Err: api.ErrRegistryDenied}
	missing := &response.Error{Status: 404, Err: api.ErrRegistryNotFound}
	for _, c := range []struct {
		err        error
		kind, host string
		isFault    bool
	}{
		{at("hub", forbidden), api.CauseDenied, "hub", false},
		{at("files", forbidden), CauseBlocked, "files", true},
		{at("hub", &response.Error{Status: 403, Form: response.Page, Err: api.ErrRegistryDenied}), CauseBlocked, "hub", true},
		{at("hub", missing), api.CauseNotFound, "hub", false},
		{at("files", missing), CauseErrors, "files", true},
		{at("auth", &net.OpError{Op: "dial", Err: errors.New("no route")}), CauseUnreachable, "auth", true},
		{at("files", &net.DNSError{IsNotFound: true}), CauseUnknownHost, "files", true},
		{at("hub", &tls.CertificateVerificationError{Err: errors.New("unknown")}), CauseCertificate, "hub", true},
		{at("hub", errors.Join(login.ErrHelperFailed, api.ErrRegistryDenied)), CauseHelper, "hub", true},
		{api.UpstreamError(api.ErrRegistryRateLimited), CauseLimited, "quay.io", true},
		{api.ErrStorageQuota, CauseDisk, "", true},
		{context.Canceled, api.CauseLeft, "", false},
		{errors.New("a rule refuses it"), api.CauseOther, "", false},
	} {
		if got := CauseOf("quay.io", c.err); got.Kind != c.kind || got.Host != c.host || got.IsFault() != c.isFault {
			t.Errorf("%v: got %+v, want %s at %q", c.err, got, c.kind, c.host)
		}
	}
}

// A client that gives up while its pull waits for a relay is not the cause.
func TestHoldUpOutranksClient(t *testing.T) {
	t.Parallel()
	const budget = "the peer's hourly relay budget is used up"
	o := &TrackedPull{}
	o.noteError(context.Canceled)
	o.NoteHoldUp(budget)
	o.noteError(context.Canceled)
	o.State = api.PullFailed
	if r := o.record(time.Now()); r.Cause.Text != budget || !strings.HasPrefix(r.Why, budget) {
		t.Errorf("the cause is %+v, and the text %q", r.Cause, r.Why)
	}
}
