package tags

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/response"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// loginCheckInterval limits how often mistyped names cause a check of the node's login.
const loginCheckInterval = 10 * time.Second

// recordLogin records whether the registry still accepts the node's login. Only a private repository that the login has
// read shows that, because registries also refuse mistyped names. Any other result is only a reason to check.
func (ts *Resolver) recordLogin(who access.Requester, ref upstream.Ref, r result) {
	res := response.Of(r.err)
	isRejected := r.outcome == refused && (!res.Forbids() || res.Status == http.StatusForbidden)
	wasRejected := ts.health.state(ref).rejectsLogin()
	switch {
	case !isRejected && (r.outcome != answered || !wasRejected):
	case who.Login.IsFor(ref.Repository()) || !ts.usesLogin(who, ref):
	case ts.memory.get(ref.Repository()).neededLogin() && !ts.deps.Restricted.Has(ref):
		ts.health.setRejectsLogin(ref, isRejected)
	case isRejected != wasRejected:
		ts.startLoginCheck(ref, isRejected)
	}
}

// startLoginCheck asks ref's registry in the background for the last private image that the node's login has read.
func (ts *Resolver) startLoginCheck(ref upstream.Ref, seemsRejected bool) {
	key := fmt.Sprint("login ", access.HostOf(ref), " ", seemsRejected)
	if ts.loginChecks.Active(key, time.Now()) {
		return
	}
	ts.loginChecks.Set(key, time.Now().Add(loginCheckInterval))
	controls := slices.DeleteFunc(ts.memory.privateImages(ref), ts.deps.Restricted.Has)
	if len(controls) == 0 {
		return
	}
	// The task ends by itself.
	_, _, _ = ts.probes.Join(key, func() any { return nil }, func(ctx context.Context, _ *transfers.Task[any]) error {
		ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), classifyTimeout)
		defer cancel()
		err := ts.checkManifest(ctx, access.As(access.Local), controls[0])
		if !ts.memory.IsPartOfOutage(controls[0], err) {
			ts.recordLogin(access.As(access.Local), controls[0], result{outcome: outcomeOf(err), err: err})
		}
		return nil
	})
}

// neededLogin reports whether this node has read a's image with a login.
func (a answer) neededLogin() bool {
	return a.Image != nil && !a.Image.Anonymous && a.Image.FromMember == ""
}

// privateImages returns the last image of each repository of ref's registry that needed a login, the newest first.
func (m *Answers) privateImages(ref upstream.Ref) (all []upstream.Ref) {
	host := access.HostOf(ref)
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, a := range m.byName {
		if repo, ok := strings.CutPrefix(name, host+"/"); ok && !strings.Contains(repo, ":") && a.neededLogin() {
			all = append(all, upstream.Ref{Host: host, Repo: repo, Digest: a.Image.Root.Digest})
		}
	}
	readAt := func(r upstream.Ref) time.Time { return m.byName[host+"/"+r.Repo].Image.Checked }
	slices.SortFunc(all, func(a, b upstream.Ref) int { return readAt(b).Compare(readAt(a)) })
	return all
}
