package talk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

func exactlyOne(fields ...bool) error {
	if len(slices.DeleteFunc(fields, func(is bool) bool { return !is })) != 1 {
		return fmt.Errorf("%w: give either a text or exactly one action", api.ErrBadRequest)
	}
	return nil
}

// NormalizeText normalizes the line endings and surrounding white space of a message, and validates it.
func NormalizeText(text string) (string, error) {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.TrimPrefix(text, "\ufeff"))
	text = strings.TrimRight(strings.TrimLeft(text, "\n"), " \t\n")
	if err := ledger.CheckTalk(text); err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return text, nil
}

// Say starts a thread, sets whether a repository accepts questions, or mutes or unmutes an author.
func (t *Talk) Say(ctx context.Context, req api.SayRequest) (api.TalkDone, error) {
	if err := exactlyOne(req.Text != "", req.Off, req.On, req.Elsewhere != "", req.Mute != "", req.Unmute != ""); err != nil {
		return api.TalkDone{}, err
	}
	if req.Mute+req.Unmute != "" {
		return t.mute(req.Mute+req.Unmute, req.Mute != "")
	}
	repo, version, err := t.repoOf(ctx, req.Repo)
	if err != nil {
		return api.TalkDone{}, err
	}
	switch {
	case req.Off:
		return t.signAction(ctx, ledger.Talk{Repo: repo, Act: ledger.TalkOff}, req.Way, "it takes no more questions")
	case req.On:
		return t.signAction(ctx, ledger.Talk{Repo: repo, Act: ledger.TalkOn}, req.Way, "it takes questions here")
	case req.Elsewhere != "":
		if err := ledger.CheckTalkURL(req.Elsewhere); err != nil {
			return api.TalkDone{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
		return t.signAction(ctx, ledger.Talk{Repo: repo, Act: ledger.TalkElsewhere, URL: req.Elsewhere}, req.Way,
			"people with questions are sent to "+req.Elsewhere)
	}
	return t.startThread(ctx, t.currentName(repo), version, req)
}

// currentName follows the transfers of repo and returns its current AUTHOR-ID/REPO.
func (t *Talk) currentName(repo string) string {
	owner, name := ownerOf(repo)
	for range 8 {
		o, _ := t.deps.Ledger.Ownership(owner, name)
		if next, _ := t.deps.Ledger.Ownership(o.Transferred, name); o.Transferred == "" || (next.Accepted != owner && next.Transferred == "") {
			break
		}
		owner = o.Transferred
	}
	return string(owner) + "/" + name
}

func (t *Talk) startThread(ctx context.Context, repo, version string, req api.SayRequest) (_ api.TalkDone, err error) {
	doc := ledger.TalkText{By: t.deps.Me.ID, Repo: repo}
	if doc.Text, err = NormalizeText(req.Text); err != nil {
		return api.TalkDone{}, err
	}
	if doc.Image, err = digest.Parse(version); err != nil {
		rec, err := t.release(ctx, repo, version)
		if doc.Image = rec.Digest; err != nil && version != "" { // questions about a revoked tag are allowed
			owner, name := ownerOf(repo)
			if _, err := t.deps.Ledger.Tagged(owner, name, version); err != nil {
				return api.TalkDone{}, fmt.Errorf("%w: %s has no tag %s", api.ErrNotFound, t.subjectName(repo, ""), version)
			}
		}
	}
	if req.Private {
		return t.queuePrivate(ctx, doc)
	}
	return t.write(ctx, doc, ledger.Talk{}, req.Way)
}

// write posts a public message. It stores the body doc, and appends said, the entry that refers to it, to this node's
// log. way holds the signing options.
func (t *Talk) write(ctx context.Context, doc ledger.TalkText, said ledger.Talk, way api.Way) (api.TalkDone, error) {
	t.writeMu.Lock()
	defer t.writeMu.Unlock()
	b := doc.Encode()
	said.Repo, said.At, said.Size, said.Text = doc.Repo, t.deps.Clock.Now().UTC().Truncate(time.Second), int64(len(b)), digest.FromBytes(b)
	if err := t.checkWrite(said); err != nil {
		return api.TalkDone{}, err
	}
	err := t.flags.set(true, ownKey, said.Text.String())
	if err == nil {
		_, err = t.public.Put(b)
	}
	if err != nil {
		return api.TalkDone{}, err
	}
	signed, err := t.sign(ctx, said, way)
	if err != nil && signed.Entry == 0 {
		return api.TalkDone{}, errors.Join(err, t.forget(t.public.Remove, said.Text))
	}
	t.mu.Lock()
	t.track(doc.Repo) // without a running node, nothing else handles the new entry
	t.mu.Unlock()
	done := api.TalkDone{Thread: idOf(ledger.TalkPlace(t.deps.Me.ID, signed.Entry)), Signed: &signed, Says: "everybody can read it"}
	if !t.isMine(doc.Repo) {
		done.Says = "it waits for " + t.awaitedAuthor(doc.Repo) + "; until the answer, only people who trust you see it too"
	}
	return done, err
}

func (t *Talk) forget(remove func(digest.Digest) error, d digest.Digest) error {
	return errors.Join(remove(d), t.flags.set(false, ownKey, d.String()), t.flags.set(false, sentKey, d.String()))
}

func (t *Talk) sign(ctx context.Context, said ledger.Talk, way api.Way) (api.Said, error) {
	return t.deps.Signer.AppendStatement(ctx, said.Attest(), way, func() (uint64, bool, error) { return 0, false, nil })
}

// checkWrite rejects a message that no node would show: a question about a repository whose owner has turned questions
// off, or a message beyond the writer's daily limit. Neither applies to the repository's owner.
func (t *Talk) checkWrite(said ledger.Talk) error {
	if t.isMine(said.Repo) {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.applyEvents()
	b, err := t.board(said.Repo)
	if err != nil {
		return err
	}
	switch startsThread := said.Thread == ""; {
	case startsThread && b.off:
		return fmt.Errorf("%w: %s takes no questions", api.ErrNoQuestions, t.subjectName(said.Repo, ""))
	case startsThread && b.redirect != "":
		return fmt.Errorf("%w: %s takes them at %s", api.ErrNoQuestions, t.subjectName(said.Repo, ""), b.redirect)
	}
	today := slices.DeleteFunc(slices.Clone(b.byAuthor[t.deps.Me.ID]), func(x *message) bool {
		return x.Act != "" || x.At.Unix()/86400 != said.At.Unix()/86400
	})
	if len(today) >= maxPerDay {
		return fmt.Errorf("%w: you can write %d texts a day (UTC) about one repository",
			api.ErrNoQuestions, maxPerDay)
	}
	return nil
}

// signAction appends said, a moderation action or a retraction, to this node's log. It then deletes the message bodies
// that are no longer visible. says is the outcome to show to the user.
func (t *Talk) signAction(ctx context.Context, said ledger.Talk, way api.Way, says string) (api.TalkDone, error) {
	if said.Act != ledger.TalkTakeBack && !t.isMine(said.Repo) {
		return api.TalkDone{}, fmt.Errorf("%w: only the author of %s decides that",
			api.ErrNotYours, t.subjectName(said.Repo, ""))
	}
	said.At = t.deps.Clock.Now().UTC().Truncate(time.Second)
	signed, err := t.sign(ctx, said, way)
	if err == nil {
		_, err = t.prune()
	}
	return api.TalkDone{Says: says, Signed: &signed}, err
}

// Reply posts to a thread, closes it or hides it, and marks it as read.
func (t *Talk) Reply(ctx context.Context, id string, req api.ReplyRequest) (done api.TalkDone, err error) {
	if err := exactlyOne(req.Text != "", req.Read, req.Close, req.Hide); err != nil {
		return done, err
	}
	f, err := t.find(id)
	if err != nil {
		return done, err
	}
	if f.private != "" {
		return t.replyToPrivate(f.private, req)
	}
	switch {
	case req.Close:
		done, err = t.signAction(ctx, ledger.Talk{Repo: f.repo, Act: ledger.TalkClose, Thread: f.thread.rootKey},
			req.Way, "the thread is closed; a text of yours opens it again")
	case req.Hide:
		done, err = t.signAction(ctx, ledger.Talk{Repo: f.repo, Act: ledger.TalkHide, Thread: f.thread.rootKey},
			req.Way, "the thread is no longer public; a text of yours publishes it again")
	case req.Read:
		done.Says = "marked as read"
	default:
		done, err = t.reply(ctx, f, req)
	}
	if done.Thread = f.thread.id; err != nil {
		return done, err
	}
	var read []string
	for _, x := range f.thread.messages {
		if t.isUnread(&x) {
			read = append(read, x.id)
		}
	}
	defer t.notify()
	return done, t.flags.set(true, readKey, read...)
}

// reply posts an answer to the message that f names or, if f names a thread, to its last message. For the repository's
// owner, that default is the last message by whoever started the thread. An owner's answer makes public only the
// answered person's messages, up to the answered one. Spam that others add to the thread stays hidden.
func (t *Talk) reply(ctx context.Context, f threadMatch, req api.ReplyRequest) (_ api.TalkDone, err error) {
	isMine := t.isMine(f.repo)
	if f.thread.closed && !isMine {
		return api.TalkDone{}, fmt.Errorf("%w: the repository's author has closed this thread", api.ErrNoQuestions)
	}
	to := cmp.Or(f.named, &f.thread.messages[len(f.thread.messages)-1])
	if isMine {
		if to, err = t.lastRead(f); err != nil {
			return api.TalkDone{}, err
		}
	}
	doc := ledger.TalkText{By: t.deps.Me.ID, Repo: f.repo, Reply: f.thread.rootKey}
	if to != nil {
		doc.Reply = to.key
	}
	if doc.Text, err = NormalizeText(req.Text); err != nil {
		return api.TalkDone{}, err
	}
	done, err := t.write(ctx, doc, ledger.Talk{Thread: f.thread.rootKey, Reply: doc.Reply}, req.Way)
	if isMine {
		done.Says = "everybody can read it, and what you answered"
	}
	return done, err
}

// lastRead returns the message in f's thread that the repository owner's reply should answer, or nil. An owner's
// answer makes the writer's messages public up to the answered one. So lastRead stops before the first message whose
// body has not arrived; otherwise a writer could withhold a body and have it published unread.
func (t *Talk) lastRead(f threadMatch) (to *message, err error) {
	writer, _, _ := ledger.ParseTalkPlace(f.thread.rootKey)
	if f.named != nil {
		writer = f.named.at.Author
	}
	byWriter := slices.DeleteFunc(slices.Clone(f.thread.messages), func(x message) bool { return x.at.Author != writer })
	slices.SortFunc(byWriter, func(a, b message) int { return cmp.Compare(a.at.Index, b.at.Index) })
	for i, x := range byWriter {
		if !x.published && !t.public.Has(x.Text) {
			break
		}
		if to = &byWriter[i]; f.named != nil && x.id == f.named.id {
			break
		}
	}
	if to == nil && len(byWriter) > 0 {
		return nil, fmt.Errorf("%w: its text has not arrived yet, and your answer would publish it unread",
			api.ErrNotFound)
	}
	return to, nil
}

// TakeBack retracts the user's messages in a thread. Every node that receives the retraction deletes them.
func (t *Talk) TakeBack(ctx context.Context, id string, way api.Way) (api.TalkDone, error) {
	f, err := t.find(id)
	if err != nil {
		return api.TalkDone{}, err
	}
	if f.private != "" {
		return t.retractPrivate(f.private)
	}
	said := ledger.Talk{Repo: f.repo, Act: ledger.TalkTakeBack}
	var texts []digest.Digest
	t.mu.Lock()
	if b, err := t.board(f.repo); err == nil {
		for _, x := range activeMessages(b.byAuthor[t.deps.Me.ID], true) {
			if (x.Thread == f.thread.rootKey || x.key == f.thread.rootKey) && len(texts) < ledger.MaxTakenBack {
				said.Entries, texts = append(said.Entries, x.at.Index), append(texts, x.Text)
			}
		}
	}
	t.mu.Unlock()
	if texts == nil {
		return api.TalkDone{}, fmt.Errorf("%w: you have no text in this thread", api.ErrNotFound)
	}
	done, err := t.signAction(ctx, said, way, "your texts in this thread are deleted here, and on every node that hears of it")
	for _, d := range texts {
		if err == nil {
			err = t.forget(t.public.Remove, d)
		}
	}
	return done, err
}

func (t *Talk) mute(name string, mutes bool) (api.TalkDone, error) {
	author, err := t.deps.Catalog.ResolveAuthor(name)
	if err == nil && author == t.deps.Me.ID {
		err = fmt.Errorf("%w: that is you; --take-back removes your texts", api.ErrBadRequest)
	}
	if err == nil {
		err = t.flags.set(mutes, mutedKey, string(author))
	}
	if err != nil {
		return api.TalkDone{}, err
	}
	t.mu.Lock()
	t.invalidateBoards()
	t.mu.Unlock()
	if _, err = t.prune(); !mutes {
		return api.TalkDone{Says: "the texts of " + t.deps.Catalog.NameOf(author) + " are shown again"}, err
	}
	for d, doc := range t.privateTexts() {
		if doc.By == author {
			err = errors.Join(err, t.private.Remove(d))
		}
	}
	return api.TalkDone{Says: "the texts of " + t.deps.Catalog.NameOf(author) + " are deleted here, and no more are fetched"}, err
}
