package registry

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// pendingRecord is a push that waits to be published.
type pendingRecord struct {
	Digest digest.Digest `json:"digest"`
	Since  time.Time     `json:"since"`
	Tries  int           `json:"tries,omitempty"`
	Next   time.Time     `json:"next,omitzero"` // time of the next attempt
	Error  string        `json:"error,omitempty"`
}

// The delay between attempts to publish doubles from minBackoff to maxBackoff.
const (
	minBackoff = 2 * time.Second
	maxBackoff = time.Hour
)

// wake signals that the publish queue has new entries.
func (r *Registry) wake() {
	select {
	case r.queued <- struct{}{}:
	default: // a wake-up is already pending
	}
}

// publishQueued publishes queued pushes one at a time, until ctx ends.
func (r *Registry) publishQueued(ctx context.Context) {
	for ctx.Err() == nil {
		pause, err := r.publishDue(ctx)
		if err != nil {
			r.log.Warn("cannot read the queue of images to publish", "err", err)
			pause = minBackoff
		}
		timer := time.NewTimer(pause)
		select {
		case <-ctx.Done():
		case <-r.queued:
		case <-timer.C:
		}
		timer.Stop()
	}
}

// publishDue publishes the queued pushes that are due, and returns the time until the next is due.
func (r *Registry) publishDue(ctx context.Context) (time.Duration, error) {
	waiting, err := r.repositories.pending("")
	if err != nil {
		return 0, err
	}
	pause := maxBackoff
	for _, p := range waiting {
		if ctx.Err() != nil {
			return pause, nil
		}
		if wait := p.Next.Sub(r.Now()); wait > 0 && wait <= maxBackoff {
			pause = min(pause, wait)
			continue
		}
		err := r.publish(ctx, p)
		if err != nil && ctx.Err() != nil {
			return pause, nil // it is tried again at the next start
		}
		if err != nil {
			r.log.Warn("cannot publish a push yet", "ref", p.ref, "tries", p.Tries+1, "err", err)
			p.Tries++
			wait := backoff(p.Tries)
			p.Next, p.Error = r.Now().Add(wait).UTC(), clip(err.Error())
			pause = min(pause, wait)
		}
		if err := r.repositories.finishPublish(p, err == nil); err != nil {
			return 0, err
		}
	}
	return pause, nil
}

// publish publishes one queue entry: a tag, or the referrers of an already published image.
func (r *Registry) publish(ctx context.Context, p pendingPublish) error {
	if err := r.PublishRefusal(); err != nil { // the push may have been queued before the reason arose
		return err
	}
	ref, err := r.deferToSubject(ctx, p.ref, p.Digest)
	if err != nil {
		return err
	}
	name, subject, isReferrer := strings.Cut(ref, ":@")
	if !isReferrer {
		res, err := r.Authors.Publish(ctx, api.PublishRequest{Source: "blobs:" + p.Digest.String(), As: p.ref}, nil)
		r.logReplaced(res)
		return err
	}
	if err := r.Referrers.PublishReferrers(ctx, name, digest.Digest(subject)); err != nil || ref == p.ref {
		return err
	}
	return r.checkPublished(p.ref)
}

// publishRefusal returns the error of Config.PublishRefusal, with the remedy for a push to the repository name.
func (r *Registry) publishRefusal(name string) error {
	err := r.PublishRefusal()
	switch {
	case err == nil:
		return nil
	case r.isGatewayName(name):
		return fmt.Errorf("%w; run dockchain publish IMAGE --as %s:TAG, or give this gateway a node as its keeper", err, name)
	}
	return fmt.Errorf("%w; run dockchain repo set %s --publish-on-push=false, push again, "+
		"and run dockchain publish %[2]s:TAG", err, name)
}

// refuseUnpublishable returns an error if repo publishes on push, and no push can be published now. It spares clients
// the upload of layers whose manifest would be refused.
func (r *Registry) refuseUnpublishable(repo repository) error {
	if repo.owner != ownMine {
		return nil
	}
	refusal := r.publishRefusal(repo.name)
	if refusal == nil {
		return nil
	}
	publishes, err := r.publishesOnPush(repo)
	if err != nil || !publishes {
		return err
	}
	return cannotPublish(refusal.Error())
}

// logReplaced logs the releases that a published push has replaced, because registry clients would show no notice.
func (r *Registry) logReplaced(res api.Published) {
	if res.Replaced == nil {
		return
	}
	for _, old := range *res.Replaced {
		r.log.Info("a push has replaced a release", "ref", old.Ref, "digest", res.Digest,
			"replaced", old.Digest, "lost_platforms", strings.Join(old.LostPlatforms, ","))
	}
}

// checkPublished returns an error if ref is one of cosign's tags, and still waits for its image.
func (r *Registry) checkPublished(ref string) error {
	name, tag, _ := strings.Cut(ref, ":")
	if _, isSignature := signedBy(tag); !isSignature {
		return nil
	}
	return r.repositories.bucket.View(func(tx kv.Txn) error {
		var t tagRecord
		if ok, err := load(tx, tagKey(name, tag), &t); !ok || err != nil || t.isPublished() {
			return err
		}
		return errors.New("it waits until its image is published")
	})
}

// deferToSubject returns NAME:@SUBJECT for a referrers or cosign tag whose subject is an unpublished push, so that it
// is published only with that image. It returns other refs unchanged, and those whose manifest d is the subject itself.
func (r *Registry) deferToSubject(ctx context.Context, ref string, d digest.Digest) (string, error) {
	name, tag, _ := strings.Cut(ref, ":")
	if !image.IsBesideTag(tag) || tag == image.ReferrersTag(d) {
		return ref, nil
	}
	subject := subjectOf(tag)
	var isPushed bool
	err := r.repositories.bucket.View(func(tx kv.Txn) (err error) {
		isPushed, err = wasPushed(tx, name, subject)
		return err
	})
	if err != nil || !isPushed {
		return ref, err
	}
	if isReleased, err := r.Authors.Released(ctx, name+"@"+subject.String()); err != nil || isReleased {
		return ref, err
	}
	return name + ":@" + subject.String(), nil
}

// backoff returns the delay after the given number of failed attempts to publish.
func backoff(tries int) time.Duration {
	return retry.Jitter(retry.Backoff{Min: minBackoff, Max: maxBackoff}.Delay(tries-1), 0.75, 1)
}

// clip truncates an error message to 500 bytes for storage.
func clip(s string) string {
	if len(s) > 500 {
		return strings.ToValidUTF8(s[:500], "") + "…"
	}
	return s
}

// pendingPublish is a pendingRecord with its database key.
type pendingPublish struct {
	pendingRecord
	key string
	ref string // what to publish: NAME:TAG for an image, or NAME:@DIGEST for that manifest's referrers
}

// pending returns the publish queue of the named repository, or of all repositories if name is "".
func (s *repoStore) pending(name string) (all []pendingPublish, err error) {
	prefix := "pending/"
	if name != "" {
		prefix = pendingKey(name, "")
	}
	err = s.bucket.View(func(tx kv.Txn) error {
		for key := range tx.Each(prefix, "") {
			w := pendingPublish{key: prefix + key, ref: strings.TrimPrefix(prefix+key, "pending/")}
			if _, err := load(tx, w.key, &w.pendingRecord); err != nil {
				return err
			}
			all = append(all, w)
		}
		return tx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("listing the images to publish: %w", err)
	}
	return all, nil
}

// finishPublish removes w from the queue if done is set, and otherwise saves the failed attempt. It does nothing if a
// newer push has replaced w.
func (s *repoStore) finishPublish(w pendingPublish, done bool) error {
	return s.writes.update(func(tx kv.Txn) error {
		var now pendingRecord
		ok, err := load(tx, w.key, &now)
		switch {
		case err != nil || !ok || now.Digest != w.Digest || !now.Since.Equal(w.Since):
			return err
		case done:
			return tx.Delete(w.key)
		}
		return save(tx, w.key, w.pendingRecord)
	})
}
