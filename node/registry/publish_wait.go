package registry

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
)

// With Config.AwaitPublish, a push that publishes bypasses the queue, and stores no tag of an image. So the author's log
// alone says what such a tag means, and a push that has failed never moves it later.

const (
	// maxSilence is below the 30 seconds for which containerd 2.3 waits for a response. Clients built on containerd are
	// then sent back to the same request: by redirects, of which they follow nine, and then by a status that they retry
	// five times. After maxRetryTime, silence replaces that status, because their older versions wait for ever.
	maxSilence, maxRedirects, maxRetryTime = 25 * time.Second, 8, 16 * time.Minute
	// publishLinger is how long the publishing goes on without a client.
	publishLinger = 5 * time.Second
)

// awaits reports whether the pushes to a repository wait until they are published.
func (r *Registry) awaits(repo repository) (_ bool, err error) {
	var rec repoRecord
	if r.AwaitPublish && repo.owner == ownMine {
		err = r.repositories.bucket.View(func(tx kv.Txn) error {
			_, err := load(tx, repoKey(repo.name), &rec)
			return err
		})
	}
	return rec.PublishOnPush, err
}

// findForClient is findManifest. Clients skip the push of a manifest that a HEAD request finds, and fail if that request
// does. So where pushes wait, it finds a tag or referrer only if its release is valid and available.
func (r *Registry) findForClient(x *requestState, ref reference) (manifestInfo, opener, error) {
	awaits, err := r.awaits(x.repo)
	if err != nil {
		return manifestInfo{}, nil, err
	}
	if !awaits || x.req.Method != http.MethodHead {
		return r.findManifest(x, ref)
	}
	req := x.req
	ctx, cancel := context.WithTimeout(req.Context(), maxSilence)
	defer cancel()
	x.req = req.WithContext(ctx)
	defer func() { x.req = req }()
	m, open, err := r.findManifest(x, ref)
	released := m
	isPushed := err == nil && !m.Time.IsZero()
	if isPushed && (ref.tag != "" || m.Subject != "") && !isBuildCache(m, open) {
		released, err = r.pull(x, ref)
	}
	if err != nil || released.digest != m.digest {
		return manifestInfo{}, nil, noManifest(ref.String())
	}
	return m, open, nil
}

// awaitPublish publishes p. If it returns false and no error, it has told the client to ask again.
func (r *Registry) awaitPublish(x *requestState, p push) (isPublished bool, _ error) {
	task, leave, err := r.publishing.Join(fmt.Sprint(p.name, p.tags, p.digest), time.Now,
		func(ctx context.Context, _ *transfers.Task[time.Time]) error { return r.publishNow(ctx, p) })
	if err != nil {
		return false, err
	}
	defer leave()
	x.w.clearDeadlines()
	query, agent := x.req.URL.Query(), x.req.UserAgent()
	redirects, _ := strconv.Atoi(query.Get("waited")) // 0 at first
	var timeout <-chan time.Time
	if (strings.Contains(agent, "containerd") || strings.Contains(agent, "buildkit")) &&
		(redirects < maxRedirects || time.Since(task.Value) < maxRetryTime) {
		timeout = time.After(maxSilence)
	}
	select {
	case <-task.Done:
		if task.Err != nil {
			return false, newError(http.StatusForbidden, "DENIED", "publishing it: "+clip(task.Err.Error()))
		}
		return true, nil
	case <-x.req.Context().Done():
		return false, fmt.Errorf("%w: %w", errClient, context.Cause(x.req.Context()))
	case <-timeout:
	}
	if redirects >= maxRedirects {
		return false, newError(http.StatusTooManyRequests, "TOOMANYREQUESTS", "the keeper is not done yet; push again")
	}
	query.Set("waited", strconv.Itoa(redirects+1))
	x.w.Header().Set("Location", "?"+query.Encode())
	x.w.WriteHeader(http.StatusTemporaryRedirect)
	return false, nil
}

func (r *Registry) publishNow(ctx context.Context, p push) error {
	all := p.tagsToPublish()
	if subject := p.document.Subject; subject != nil {
		all = append(all, "@"+subject.Digest.String())
	}
	for _, what := range all {
		if subject, ok := signedBy(what); ok { // it may have to wait for its image
			what = "@" + subject
		}
		err := r.publish(ctx, pendingPublish{pendingRecord: pendingRecord{Digest: p.digest}, ref: p.name + ":" + what})
		if err != nil {
			return err
		}
	}
	return nil
}

func isBuildCache(m manifestInfo, open opener) bool {
	b, _ := readDocument(m, open) // parsing fails too
	doc, err := image.Parse(m.MediaType, b)
	return err == nil && image.IsBuildCache(doc)
}
