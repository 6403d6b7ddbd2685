package talk

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// privateTexts returns all stored private messages: queued, sent and received.
func (t *Talk) privateTexts() map[digest.Digest]ledger.TalkText {
	all := map[digest.Digest]ledger.TalkText{}
	for _, d := range t.private.All() {
		b, _ := t.private.Get(d) // corrupt messages are skipped
		if doc, err := ledger.DecodeTalkText(b); err == nil {
			all[d] = doc
		}
	}
	return all
}

// privateThreads returns one thread for each private message about repo, or about any repository if repo is "".
func (t *Talk) privateThreads(repo string) (all []api.Thread) {
	circle := t.deps.Circle()
	for d, doc := range t.privateTexts() {
		id, isOwn, isSent := idOf(d.String()), doc.By == t.deps.Me.ID, t.flags.has(sentKey+d.String())
		if repo != "" && doc.Repo != repo {
			continue
		}
		th := api.Thread{ID: id, About: t.subjectName(doc.Repo, doc.Image), IsYours: !isOwn, Private: true, Texts: []api.TalkText{{
			ID: id, Author: string(doc.By), Name: t.deps.Catalog.NameOf(doc.By), Stranger: !isOwn && !slices.Contains(circle, doc.By),
			At: doc.At, Unread: !isOwn && !t.flags.has(readKey+id), Text: doc.Text,
		}}}
		if isOwn && !isSent {
			th.Waits = "a node of " + t.awaitedAuthor(doc.Repo)
		}
		all = append(all, th)
	}
	slices.SortFunc(all, func(a, b api.Thread) int { return b.Texts[0].At.Compare(a.Texts[0].At) })
	return all
}

// queuePrivate queues the private message doc for the owner of its repository, and tries once to deliver it right
// away.
func (t *Talk) queuePrivate(ctx context.Context, doc ledger.TalkText) (api.TalkDone, error) {
	if t.isMine(doc.Repo) {
		return api.TalkDone{}, fmt.Errorf("%w: the repository is yours", api.ErrBadRequest)
	}
	if _, err := t.deps.Key(); err != nil {
		return api.TalkDone{}, err
	}
	if keys, _ := t.deps.Ledger.Keys(t.deps.Me.ID); keys.Threshold > 1 {
		return api.TalkDone{}, fmt.Errorf("%w: several people must sign for your author, so send it as an author of your own",
			api.ErrBadRequest)
	}
	owner, _ := ownerOf(doc.Repo)
	doc.At = t.deps.Clock.Now().UTC().Truncate(time.Second)
	b := doc.Encode()
	d := digest.FromBytes(b)
	err := t.flags.set(true, ownKey, d.String())
	if err == nil {
		_, err = t.private.Put(b)
	}
	if err != nil {
		return api.TalkDone{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	if t.send(ctx, d, doc) {
		return api.TalkDone{Thread: idOf(d.String()), Says: "a node of " + t.deps.Catalog.NameOf(owner) + " has it, and nobody else"}, nil
	}
	signal(t.wakeDelivery)
	return api.TalkDone{Thread: idOf(d.String()), Says: "it waits on your node until a node of " + t.deps.Catalog.NameOf(owner) + " takes it; keep yours running"}, nil
}

func (t *Talk) replyToPrivate(d digest.Digest, req api.ReplyRequest) (api.TalkDone, error) {
	defer t.notify()
	switch id := idOf(d.String()); {
	case req.Read:
		return api.TalkDone{Thread: id, Says: "marked as read"}, t.flags.set(true, readKey, id)
	case req.Close:
		return api.TalkDone{Thread: id, Says: "it is deleted here"}, t.forget(t.private.Remove, d)
	}
	return api.TalkDone{}, fmt.Errorf("%w: a private text has no thread: reply through the contact details in it, and delete it with --close",
		api.ErrBadRequest)
}

func (t *Talk) retractPrivate(d digest.Digest) (api.TalkDone, error) {
	switch {
	case !t.flags.has(ownKey + d.String()):
		return api.TalkDone{}, fmt.Errorf("%w: you have no text in this thread", api.ErrNotFound)
	case t.flags.has(sentKey + d.String()):
		return api.TalkDone{Says: "it is deleted here; it had arrived, and stays with the repository's author"}, t.forget(t.private.Remove, d)
	}
	return api.TalkDone{Says: "it is deleted before it arrived"}, t.forget(t.private.Remove, d)
}
