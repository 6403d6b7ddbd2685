package transfers

import (
	"cmp"
	"crypto/tls"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

func TestBypassedNames(t *testing.T) {
	t.Parallel()
	head := PullRequest{Target: "quay.io/org/app:1", Client: "containerd/2", Peek: true}
	part := PullRequest{Target: "quay.io/org/app@" + digest.FromString("").String(), Client: head.Client}
	for name, c := range map[string]struct {
		req  PullRequest
		errs []error
		want string
	}{
		"denied":                    {head, []error{api.ErrRegistryDenied}, api.CauseDenied},
		"missing after a challenge": {head, []error{api.ErrRegistryDenied, api.ErrRegistryNotFound}, ""},
		"plain HTTP":                {head, []error{tls.RecordHeaderError{}}, CauseCertificate},
		"a part of the image":       {part, []error{api.ErrRegistryDenied}, ""},
		"a look":                    {PullRequest{Target: head.Target, Client: "skopeo/1"}, []error{api.ErrRegistryDenied}, ""},
	} {
		p, got := newPullList(time.Now, nil), ""
		for _, err := range c.errs {
			p.RecordBypass(c.req, "quay.io/org/app", err)
		}
		for _, img := range p.Names() {
			got += cmp.Or(img.Use.Bypass, "served")
		}
		if got != c.want || len(p.Recent()) > 0 {
			t.Errorf("%s: got %q, want %q; recent images: %v", name, got, c.want, p.Recent())
		}
	}
}

func TestBaseOfBuildIsInUse(t *testing.T) {
	t.Parallel()
	p, head := newPullList(time.Now, nil), PullRequest{Target: "quay.io/org/app:1", Client: "buildkit/v0.25", Peek: true}
	p.RecordTagLookup(head, "quay.io/org/app", digest.FromString(""))
	if got := p.Names(); len(got) != 1 {
		t.Errorf("got %+v", got)
	}
}
