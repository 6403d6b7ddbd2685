package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/internal/markdown"
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/author/talk"
)

// TalkRequest selects the discussion threads that [Client.Threads] returns. Set Repo for the threads of a repository,
// or Thread for one thread. The zero value selects your inbox.
//
// See [talk.Request] for its fields.
type TalkRequest = talk.Request

// Threads is the result of [Client.Threads]: the discussion threads that you can see.
//
// See [talk.Threads] for its fields.
type Threads = talk.Threads

// SayRequest asks [Client.Say] to start a discussion thread, or to change which messages you accept. To start a thread,
// set Repo and Text.
//
// See [talk.SayRequest] for its fields.
type SayRequest = talk.SayRequest

// ReplyRequest asks [Client.Reply] to answer a discussion thread, or to change its state. Set exactly one of Text,
// Read, Close and Hide.
//
// See [talk.ReplyRequest] for its fields.
type ReplyRequest = talk.ReplyRequest

// TalkDone is the result of [Client.Say], [Client.Reply] and [Client.TakeBack]: the discussion thread, and what
// happened to it.
//
// See [talk.Done] for its fields.
type TalkDone = talk.Done

// Types for discussion threads about repositories.
type (
	Thread     = talk.Thread
	TalkText   = talk.Text
	TalkCounts = talk.Counts
)

// ErrNoQuestions means that a repository or thread does not currently accept the user's messages.
var ErrNoQuestions = errdefs.ErrNoQuestions

// TidyTalk normalizes and validates a message. Call it before sending, because JSON encoding would silently replace
// invalid UTF-8.
func TidyTalk(text string) (string, error) { return talk.NormalizeText(text) }

// ThreadsResponseBody is a list of threads, optionally with parsed Markdown for a web page.
type ThreadsResponseBody struct {
	Threads
	Nodes map[string][]markdown.Node `json:"nodes,omitempty"` // with nodes=true: each message's Markdown tree, by message id
}

// Threads returns discussion threads: those about req.Repo, the one named req.Thread, or else the user's inbox.
func (c *Client) Threads(ctx context.Context, req TalkRequest) (res Threads, err error) {
	q := url.Values{"repo": {req.Repo}, "thread": {req.Thread}, "after": {strconv.FormatUint(req.After, 10)}, "wait": {req.Wait.String()}}
	err = c.call(ctx, http.MethodGet, "talk?"+q.Encode(), nil, &res)
	return res, err
}

// Say starts a discussion thread about a repository, sends a private message, or changes which messages the user
// accepts.
func (c *Client) Say(ctx context.Context, req SayRequest) (res TalkDone, err error) {
	err = c.call(ctx, http.MethodPost, "talk", req, &res)
	return res, err
}

// Reply posts to a thread, marks it as read, closes it or hides it.
func (c *Client) Reply(ctx context.Context, thread string, req ReplyRequest) (res TalkDone, err error) {
	err = c.call(ctx, http.MethodPost, "talk/"+url.PathEscape(thread), req, &res)
	return res, err
}

// TakeBack retracts the user's messages in a thread. Nodes delete the messages when they receive the retraction. If
// way.Propose is set, the retraction is only drafted, for the author's other key holders to sign.
func (c *Client) TakeBack(ctx context.Context, thread string, way Way) (res TalkDone, err error) {
	err = c.call(ctx, http.MethodDelete, "talk/"+url.PathEscape(thread)+wayQuery(way), nil, &res)
	return res, err
}
