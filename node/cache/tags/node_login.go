package tags

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// loginCheckInterval limits how often pulls cause a check of the node's login.
const loginCheckInterval = 10 * time.Second

// RecordPrivateRead records that the registry has let the requester read the private image ref.Digest. It ignores reads
// that did not use the node's credentials. If the node's login is reported as rejected, it starts a new check. The read
// itself does not prove that the login works, because a cached token can outlive a revoked login.
func (ts *Resolver) RecordPrivateRead(who access.Requester, ref upstream.Ref) {
	if !access.IsNode(who, ref) {
		return
	}
	state := ts.health.update(ref, func(s *registryState) { s.lastPrivate = ref })
	if !state.rejectsLogin() {
		return
	}
	ts.startLoginCheck("accepted", ref, func(ctx context.Context, _ bool) {
		if err := ts.logInFor(ctx, ref); err == nil {
			ts.health.setRejectsLogin(ref, false)
		}
	})
}

// RecordLoginResult starts a check of the node's login if err, the result of a request for ref, looks like a rejection
// of it. One rejection does not prove that the login is bad: registries also refuse mistyped names, quarantined images
// and single repositories. So the check tries images that the login could read before, and reports the login as
// rejected only if those fail too.
func (ts *Resolver) RecordLoginResult(who access.Requester, ref upstream.Ref, err error) {
	if state := ts.health.state(ref); state.rejectsLogin() {
		if access.IsNode(who, ref) && !ts.deps.Source.HasLogin(state.rejectedFor) {
			ts.health.setRejectsLogin(ref, false) // the user has logged out
		}
		return
	}
	if !ts.isRejection(ref, err) || !access.IsNode(who, ref) || !ts.deps.Source.HasLogin(ref) {
		return
	}
	res := response.Of(err)
	coversRepository := res.FromTokenServer || !res.Forbids()
	ts.startLoginCheck("rejected", ref, func(ctx context.Context, isDelayed bool) {
		controls := ts.loginControls(ref)
		if len(controls) == 0 || !ts.deps.Source.HasLogin(ref) {
			return // the login has never worked, or was removed during the delay
		}
		for _, control := range controls {
			if coversRepository && !isDelayed && control.Repository() == ref.Repository() {
				continue // each rejected password may count towards locking the account
			}
			err := ts.logInFor(ctx, control)
			if !ts.isRejection(control, err) {
				return
			}
		}
		ts.health.setRejectsLogin(ref, true)
	})
}

// isRejection reports whether err may mean that the registry has rejected the credentials of a request for ref.
func (ts *Resolver) isRejection(ref upstream.Ref, err error) bool {
	switch res := response.Of(err); outcomeOf(err) {
	case missing:
		return res.LoginRejected
	case refused:
		return res.Refusal() != response.Withheld && !ts.memory.IsPartOfOutage(ref, err)
	}
	return false
}

// startLoginCheck runs check in the background, after a delay if one of its kind has just run for ref's registry.
// Concurrent calls share a check.
func (ts *Resolver) startLoginCheck(kind string, ref upstream.Ref, check func(ctx context.Context, isDelayed bool)) {
	key := fmt.Sprint("login ", access.HostOf(ref), " ", kind)
	// The task ends by itself.
	_, _, _ = ts.probes.Join(key, func() any { return nil }, func(ctx context.Context, _ *transfers.Task[any]) error {
		isDelayed := ts.loginChecks.Active(key, time.Now())
		if isDelayed {
			retry.Sleep(ctx, loginCheckInterval)
		}
		ts.loginChecks.Set(key, time.Now().Add(loginCheckInterval))
		check(ctx, isDelayed)
		return nil
	})
}

// logInFor asks for a manifest with the node's login, and without its cached tokens.
func (ts *Resolver) logInFor(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), classifyTimeout)
	defer cancel()
	_, _, err := ts.deps.Source.Check(ctx, login.Identity{Node: true, Fresh: true}, ref, access.ReadManifest)
	return err
}

// loginControls returns the images with which to test the node's login: up to two private ones that it has recently
// read at ref's registry, if possible in different repositories.
func (ts *Resolver) loginControls(ref upstream.Ref) []upstream.Ref {
	all := slices.DeleteFunc(ts.memory.privateImages(ref), ts.deps.Restricted.Has)
	if last := ts.health.state(ref).lastPrivate; last.Digest != "" {
		all = append(all, last) // the memory has only pulls by tag
	}
	second := slices.IndexFunc(all, func(r upstream.Ref) bool { return r.Repository() != all[0].Repository() })
	if second < 0 {
		second = slices.IndexFunc(all, func(r upstream.Ref) bool { return r.Digest != all[0].Digest })
	}
	if second < 0 {
		return all[:min(len(all), 1)]
	}
	return []upstream.Ref{all[0], all[second]}
}

// neededLogin reports whether this node has read a's image with a login.
func (a answer) neededLogin() bool {
	return a.Image != nil && !a.Image.Anonymous && a.Image.FromMember == ""
}

// privateImages returns the images of ref's registry that needed a login, the newest first.
func (m *Answers) privateImages(ref upstream.Ref) []upstream.Ref {
	host, readAt := access.HostOf(ref), map[upstream.Ref]time.Time{}
	m.mu.Lock()
	for name, a := range m.byName {
		if rest, ok := strings.CutPrefix(name, host+"/"); ok && !strings.Contains(rest, "@") && a.neededLogin() {
			repo, _, _ := strings.Cut(rest, ":")
			if r := (upstream.Ref{Host: host, Repo: repo, Digest: a.Image.Root.Digest}); a.Image.Checked.After(readAt[r]) {
				readAt[r] = a.Image.Checked
			}
		}
	}
	m.mu.Unlock()
	return slices.SortedFunc(maps.Keys(readAt), func(a, b upstream.Ref) int { return readAt[b].Compare(readAt[a]) })
}
