package tags

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/internal/cache/response"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// loginCheckInterval limits how often mistyped names cause a check of the node's login.
const loginCheckInterval = 10 * time.Second

// recordLogin records whether the registry still accepts the node's login. Only a refusal of a private repository that
// the login has read is proof. Any other result is a reason to check: registries also refuse mistyped names, and accept
// the tokens of a revoked login until they expire.
func (ts *Resolver) recordLogin(who access.Requester, ref upstream.Ref, r result) {
	isRejected, wasRejected := r.isRejection(), ts.health.state(ref).rejectsLogin()
	isRelevant := isRejected || wasRejected && r.outcome == answered
	if !isRelevant || who.Login.IsFor(ref.Repository()) || !ts.usesLogin(who, ref) {
		return
	}
	isPrivate := ts.memory.get(ref.Repository()).neededLogin() && !ts.deps.Restricted.Has(ref)
	key := fmt.Sprint("login ", access.HostOf(ref), " ", isRejected)
	switch {
	case isPrivate && isRejected:
		ts.health.setRejectsLogin(ref, true)
	case isPrivate, isRejected != wasRejected && !ts.loginChecks.Active(key, time.Now()):
		ts.loginChecks.Set(key, time.Now().Add(loginCheckInterval))
		ts.startLoginCheck(key, ref)
	}
}

// isRejection reports whether r refuses the request's credentials, rather than the image.
func (r result) isRejection() bool {
	res := response.Of(r.err)
	return r.outcome == missing && res.LoginRejected ||
		r.outcome == refused && (!res.Forbids() || res.Status == http.StatusForbidden)
}

// startLoginCheck logs in to ref's registry in the background, and asks for the last private image that the node's login
// has read, if possible in ref's repository. Concurrent calls with one key share a check.
func (ts *Resolver) startLoginCheck(key string, ref upstream.Ref) {
	controls := slices.DeleteFunc(ts.memory.privateImages(ref), ts.deps.Restricted.Has)
	if len(controls) == 0 {
		return
	}
	control := controls[max(0, slices.IndexFunc(controls, func(c upstream.Ref) bool { return c.Repo == ref.Repo }))]
	// The task ends by itself.
	_, _, _ = ts.probes.Join(key, func() any { return nil }, func(ctx context.Context, _ *transfers.Task[any]) error {
		ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), classifyTimeout)
		defer cancel()
		_, _, err := ts.deps.Source.Check(ctx, login.Identity{Node: true, Fresh: true}, control, access.ReadManifest)
		switch r := (result{outcome: outcomeOf(err), err: err}); {
		case r.outcome == answered, r.outcome == missing && !r.isRejection():
			ts.health.setRejectsLogin(ref, false)
		case r.isRejection() && !ts.memory.IsPartOfOutage(control, err):
			ts.health.setRejectsLogin(ref, true)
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
