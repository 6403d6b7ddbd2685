package push

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/dockchains/dockchain/node/upstream/login"
)

// A source is another repository of the registry, from which an account may be able to mount blobs.
type source struct {
	repo string
	// grant has a token of its own, because some token servers deny the whole token if one scope is unreadable.
	grant *grant
	// probe is held until the source is known to be usable, so that only one blob tries a wrong guess.
	probe               *semaphore.Weighted
	isUsable, hasFailed atomic.Bool
}

func (a *account) source(repo string) *source {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.sources[repo] == nil {
		reg := a.push.registry
		g := newGrant(reg, a.push.secret, login.PushScope(reg.repo), login.PullScope(repo))
		a.sources[repo] = &source{repo: repo, grant: g, probe: semaphore.NewWeighted(1)}
	}
	return a.sources[repo]
}

// mount tries to take the blob from s. It reports no failure, because the ordinary upload follows.
func (u *upload) mount(ctx context.Context, s *source) {
	if acquire(ctx, s.probe) != nil {
		return
	}
	release := sync.OnceFunc(func() { s.probe.Release(1) })
	defer release()
	if s.hasFailed.Load() || u.account.ignoresMounts.Load() {
		return
	}
	if s.isUsable.Load() {
		release()
	}
	err := u.requestMount(ctx, s)
	switch {
	case err == nil:
		s.isUsable.Store(true)
	case ctx.Err() != nil: // this says nothing about s
	case errors.Is(err, errSilent):
		u.account.ignoresMounts.Store(true)
	default:
		s.hasFailed.Store(true)
	}
}

// requestMount returns an error if s is of no use for other blobs either.
func (u *upload) requestMount(ctx context.Context, s *source) error {
	reg := s.grant.registry
	post := request{
		method: http.MethodPost,
		url:    reg.url("blobs/uploads/"),
		want:   []int{http.StatusCreated, http.StatusAccepted},
	}
	post.url.RawQuery = url.Values{"mount": {u.blob.Digest.String()}, "from": {s.repo}}.Encode()
	res, err := s.grant.do(ctx, post)
	if err != nil {
		return err
	}
	if res.StatusCode == http.StatusCreated {
		u.stage = stored
		return nil
	}

	// The registry has opened an ordinary upload instead. It does not say whether s lacks only this blob.
	location, err := locationOf(res)
	if err != nil {
		return err
	}
	if !s.isUsable.Load() {
		tags := request{method: http.MethodGet, url: reg.apiURL(s.repo + "/tags/list"), want: []int{http.StatusOK}}
		tags.url.RawQuery = "n=1"
		_, err = s.grant.do(ctx, tags)
	}
	if !errors.Is(err, errSilent) { // a silent registry must meet the short timeout of a POST next
		u.stage, u.location = started, location
	}
	return err
}
