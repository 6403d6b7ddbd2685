package talk

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
)

// repoOf resolves name to AUTHOR-ID/REPO. version is the tag or digest in name, if it has one.
func (t *Talk) repoOf(ctx context.Context, name string) (repo, version string, err error) {
	target, err := t.deps.Catalog.ParseTarget(name)
	if err == nil && target.Magnet != nil {
		err = fmt.Errorf("%w: name the image as AUTHOR/REPO, as dockchain show does for this link",
			api.ErrBadRequest)
	}
	if err != nil {
		return "", "", err
	}
	owner, ref := target.Author, target.Ref
	o, err := t.deps.Ledger.Ownership(owner, ref.Repo)
	if !o.Owned && o.Transferred == "" {
		ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
		defer cancel()
		t.requestLogs(ctx, []ledger.AuthorID{owner})
		o, err = t.deps.Ledger.Ownership(owner, ref.Repo)
	}
	if err == nil && !o.Owned && o.Transferred == "" {
		err = fmt.Errorf("%w: %s has no repository %s, as far as this node knows",
			api.ErrNotFound, t.deps.Catalog.NameOf(owner), ref.Repo)
	}
	if version = ref.Digest.String(); version == "" && strings.HasSuffix(strings.TrimSpace(name), ":"+ref.Tag) {
		version = ref.Tag
	}
	return string(owner) + "/" + ref.Repo, version, err
}

// release returns repo's release for tag, or its newest release if tag is "".
func (t *Talk) release(ctx context.Context, repo, tag string) (index.Record, error) {
	owner, name := ownerOf(repo)
	return t.deps.Catalog.Newest(ctx, owner, name, func(has string) bool { return has == tag || (tag == "" && !strings.HasPrefix(has, "sha256-")) })
}

// subjectName returns the name to display for a thread about image: repo's display name, plus the tag under which
// image was last released there.
func (t *Talk) subjectName(repo string, image digest.Digest) string {
	owner, name := ownerOf(repo)
	text := t.deps.Catalog.NameOf(owner) + "/" + name
	if image == "" {
		return text
	}
	places, _ := t.deps.Entries.ReleasesOfDigestBy(image, owner) // on error, the tag is omitted
	for _, at := range slices.Backward(places) {
		if e, _, err := t.deps.Catalog.EntryAt(store.EntryAt(at)); err == nil && e.Release != nil && e.Release.Repo == name {
			return text + ":" + e.Release.Tag
		}
	}
	return text
}

// isUnanswered reports whether an open thread has a message that the repository's owner has not answered.
func (t *Talk) isUnanswered(repo string, th threadView) bool {
	owner, _ := ownerOf(repo)
	return !th.closed && !th.hidden && slices.ContainsFunc(th.messages, func(x message) bool { return !x.published && x.at.Author != owner })
}

// awaitedAuthor returns the name of repo's owner, with any reason why an answer may not come.
func (t *Talk) awaitedAuthor(repo string) string {
	owner, name := ownerOf(repo)
	who := t.deps.Catalog.NameOf(owner)
	keys, _ := t.deps.Ledger.Keys(owner)
	o, _ := t.deps.Ledger.Ownership(owner, name)
	isRetired, _ := t.deps.Signer.IsRetired(owner)
	switch {
	case o.Transferred != "":
		return fmt.Sprintf("%s, who gave the repository away: ask about %s/%s",
			who, t.deps.Catalog.NameOf(o.Transferred), name)
	case isRetired:
		return who + ", who has retired and cannot answer"
	case t.deps.IsFrozen(owner):
		return who + ", whose log is frozen"
	case keys.Threshold > 1:
		return fmt.Sprintf("%s, for whom %d of %d people must sign", who, keys.Threshold, len(keys.Keys))
	case owner == t.deps.Me.ID:
		return "you"
	}
	return who
}

func (t *Talk) describe(ctx context.Context, s boardView, wanted func(threadView) bool) (all []api.Thread) {
	owner, _ := ownerOf(s.repo)
	waitsFor := sync.OnceValue(func() string { return t.awaitedAuthor(s.repo) })
	newest := sync.OnceValue(func() index.Record {
		rec, _ := t.release(ctx, s.repo, "") // all may be revoked
		return rec
	})
	for _, th := range s.threads {
		if !wanted(th) {
			continue
		}
		one := api.Thread{ID: th.id, IsYours: owner == t.deps.Me.ID, Closed: th.closed, Hidden: th.hidden}
		concerns, _ := t.concerns(s.repo, th)
		var image digest.Digest
		for _, x := range th.messages {
			doc, fits := t.document(&x)
			if !fits && (doc.Text != "" || t.isInvalid(&x)) {
				continue
			}
			if one.Published = one.Published || x.published; image == "" {
				image = doc.Image
			}
			one.Texts = append(one.Texts, api.TalkText{
				ID: x.id, Author: string(x.at.Author), Name: t.deps.Catalog.NameOf(x.at.Author), ByAuthor: x.at.Author == owner, Stranger: x.rank >= rankPublic,
				At: x.At, Published: x.published, Text: doc.Text,
				Unread: concerns && doc.Text != "" && t.isUnread(&x), // the text may have arrived after the lookup above
			})
		}
		if one.About = t.subjectName(s.repo, image); image != "" && newest().Digest != image {
			one.Newest = newest().Tag
		}
		if t.isUnanswered(s.repo, th) {
			one.Waits = waitsFor()
		}
		if one.Texts != nil {
			all = append(all, one)
		}
	}
	return all
}

// isInvalid reports whether the body of message x was downloaded but failed validation, and so cannot be shown.
func (t *Talk) isInvalid(x *message) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	h, isRead := t.headers[x.Text]
	return isRead && !h.matches(x)
}
