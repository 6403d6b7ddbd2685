package mirror

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

func TestRegistryBlobKeepsIdentity(t *testing.T) {
	t.Parallel()
	var refusal atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if status := int(refusal.Load()); status != 0 && r.Header.Get("Authorization") == "" {
			w.WriteHeader(status)
			return
		}
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader("blob"))
	}))
	defer s.Close()
	c := upstream.New(upstream.Config{})
	defer c.Close()
	p := newFixture(t).Puller
	p.goOnline(c)
	ref := upstream.Ref{Host: s.Listener.Addr().String(), Repo: "app", Digest: digest.FromString("blob")}
	who := local
	who.Login = login.NewClient(ref.Repository(), "Bearer ann")
	b := p.newRegistryBlob(who, ref, 4)
	for i, step := range []struct {
		refusal           int32 // of requests without a login
		fails, needsLogin bool
	}{
		{},
		{refusal: http.StatusTooManyRequests, fails: true},
		{},
		{refusal: http.StatusUnauthorized, needsLogin: true},
		{needsLogin: true},
	} {
		refusal.Store(step.refusal)
		res, err := b.open(upstream.Promptly(t.Context()), blobfetch.Range{From: 1, To: 2})
		if (err != nil) != step.fails || res.isWhole || err == nil && res.origin.NeedsLogin() != step.needsLogin {
			t.Errorf("step %d: %+v, whole: %t, %v", i, res.origin, res.isWhole, err)
		}
		if err == nil {
			res.body.Close()
		}
	}
}
