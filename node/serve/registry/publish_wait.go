package registry

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// In a job (Config.AwaitPublish) and on a gateway, a push that publishes bypasses the queue, and stores no tag of an
// image. So the author's log alone says what such a tag means, and a push that has failed never moves it later.

const (
	// maxSilence is below the 30 seconds for which containerd 2.3 waits for a response. Clients built on containerd are
	// then sent back to the same request: by redirects, of which they follow nine, and then by a status that they retry
	// five times. After maxRetryTime, silence replaces that status, because their older versions wait for ever.
	maxSilence, maxRedirects, maxRetryTime = 25 * time.Second, 8, 16 * time.Minute
	// publishLinger is how long the publishing goes on without a client.
	publishLinger = 5 * time.Second
)

// awaits reports whether those pushes to repo that publish wait until they are published.
func (r *Registry) awaits(repo repository) bool { return r.AwaitPublish || repo.isGateway }

// publishesOnPush reports whether the pushes to repo, which belongs to this node's author, are published.
func (r *Registry) publishesOnPush(repo repository) (bool, error) {
	var rec repoRecord
	err := r.repositories.bucket.View(func(tx kv.Txn) error {
		_, err := load(tx, repoKey(repo.name), &rec)
		return err
	})
	return rec.PublishOnPush || repo.isGateway, err
}

// awaitPublish publishes p. If it returns false and no error, it has told the client to ask again.
func (r *Registry) awaitPublish(x *requestState, p push, replaced map[string]tagRecord) (isPublished bool, _ error) {
	task, leave, err := r.publishing.Join(fmt.Sprint(p.name, p.tags, p.digest), time.Now,
		func(ctx context.Context, _ *transfers.Task[time.Time]) error { return r.publishNow(ctx, p, replaced) })
	if err != nil {
		return false, err
	}
	defer leave()
	x.w.clearDeadlines()
	query := x.req.URL.Query()
	redirects, _ := strconv.Atoi(query.Get("waited")) // 0 at first
	var timeout <-chan time.Time
	if usesContainerd(x.req) && (redirects < maxRedirects || time.Since(task.Value) < maxRetryTime) {
		timeout = time.After(maxSilence)
	}
	select {
	case <-task.Done:
		if task.Err != nil {
			return false, cannotPublish(r.explain(task.Err))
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

// explain returns why a push was not published. Registry clients see no hint, so it adds the one for a key for CI.
func (r *Registry) explain(err error) string {
	why := clip(err.Error())
	if hint := api.CIKeyAdvice(err); hint != "" && r.AwaitPublish {
		return why + "; " + hint
	}
	return why
}

// publishNow publishes p. If that fails, cosign's tags get their earlier records back, which replaced holds. A tool that
// copies only what differs would otherwise skip the signature at its next attempt, and report success. A new attachment
// is deleted, because the next one would otherwise publish it too.
func (r *Registry) publishNow(ctx context.Context, p push, replaced map[string]tagRecord) error {
	all := p.tagsToPublish()
	if subject := p.document.Subject; subject != nil {
		all = append(all, "@"+subject.Digest.String())
	}
	for _, what := range all {
		err := r.publishOrHold(ctx, p.name, what, p.digest)
		if err != nil && p.isNew {
			_, removeErr := r.repositories.remove(p.name, p.digest, false)
			return errors.Join(err, removeErr)
		}
		if err != nil {
			return errors.Join(err, r.repositories.restoreTags(p, replaced))
		}
	}
	r.publishHeld(ctx, p.name)
	return nil
}

// publishOrHold publishes the manifest d under the tag what, or the referrers of @DIGEST. A tag that is named after a
// digest may have to wait for that image, because tools copy tags in alphabetical order.
func (r *Registry) publishOrHold(ctx context.Context, name, what string, d digest.Digest) error {
	if subject, ok := signedBy(what); ok { // the publisher finds these tags when their image comes
		what = "@" + subject
	}
	err := r.publish(ctx, pendingPublish{pendingRecord: pendingRecord{Digest: d}, ref: name + ":" + what})
	if !image.IsBesideTag(what) || (err != nil && !errors.Is(err, publish.ErrSubjectNotKept)) {
		return err
	}
	if isReleased, err := r.Authors.Released(ctx, name+":"+what); err != nil || isReleased {
		return err
	}
	return r.repositories.writes.update(func(tx kv.Txn) error {
		return save(tx, tagKey(name, what), tagRecord{Digest: d, Time: r.Now().UTC(), IsHeld: true})
	})
}

// hasReleased reports whether the manifest d is in a release of the repository name whose manifests are here.
func (r *Registry) hasReleased(ctx context.Context, name string, d digest.Digest) bool {
	return r.Releases.IsPart(ctx, d, func(repo string) bool { return ownPrefix+repo == name })
}

// publishHeld publishes the repository's held tags whose image has come. After a failure, the next push tries again.
// The signatures in such a tag need not wait for that: they have a subject, so they were published with the image.
func (r *Registry) publishHeld(ctx context.Context, name string) {
	held, err := r.repositories.heldTags(name)
	for tag, t := range held {
		if err != nil || !r.hasReleased(ctx, name, subjectOf(tag)) {
			continue
		}
		err = r.publish(ctx, pendingPublish{pendingRecord: pendingRecord{Digest: t.Digest}, ref: name + ":" + tag})
		if err == nil {
			err = r.repositories.restoreTags(push{name: name, digest: t.Digest}, map[string]tagRecord{tag: {}})
		}
	}
	if err != nil {
		r.log.Warn("cannot publish a list of referrers yet", "repository", name, "err", err)
	}
}

// heldTags returns the tags of the repository name that publishOrHold has held.
func (s *repoStore) heldTags(name string) (map[string]tagRecord, error) {
	held := map[string]tagRecord{}
	err := s.bucket.View(func(tx kv.Txn) error {
		for tag := range kv.Keys(tx, tagKey(name, ""), "") {
			if !image.IsBesideTag(tag) || strings.Contains(tag, ".") {
				continue
			}
			var t tagRecord
			if _, err := load(tx, tagKey(name, tag), &t); err != nil {
				return err
			}
			if t.IsHeld {
				held[strings.Clone(tag)] = t
			}
		}
		return tx.Err()
	})
	return held, err
}

// restoreTags gives tags the records in earlier, where they still point to p and are unpublished. A zero record deletes
// the tag.
func (s *repoStore) restoreTags(p push, earlier map[string]tagRecord) error {
	if len(earlier) == 0 {
		return nil
	}
	return s.writes.update(func(tx kv.Txn) error {
		var errs []error
		for tag, old := range earlier {
			var now tagRecord
			_, err := load(tx, tagKey(p.name, tag), &now)
			switch {
			case err != nil || now.Digest != p.digest || now.isPublished():
			case old.Digest == "":
				err = tx.Delete(tagKey(p.name, tag))
			default:
				err = save(tx, tagKey(p.name, tag), old)
			}
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	})
}

func cannotPublish(why string) *Error {
	return newError(http.StatusForbidden, "DENIED", "publishing it: "+why)
}
