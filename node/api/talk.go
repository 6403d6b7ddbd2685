package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/talk"
	"github.com/dockchains/dockchain/node/markdown"
)

// Questions and answers about repositories.
type (
	TalkRequest  = talk.Request
	Threads      = talk.Threads
	Thread       = talk.Thread
	TalkText     = talk.Text
	TalkCounts   = talk.Counts
	SayRequest   = talk.SayRequest
	ReplyRequest = talk.ReplyRequest
	TalkDone     = talk.Done
)

// ErrNoQuestions says that a repository or a thread takes no text of yours now.
var ErrNoQuestions = errdefs.ErrNoQuestions

// TidyTalk makes a text fit to be sent, or says why it is not. JSON would hide bytes that are not UTF-8.
func TidyTalk(text string) (string, error) { return talk.NormalizeText(text) }

// Talk reads and writes them. A [Client] is one.
type Talk interface {
	Threads(context.Context, TalkRequest) (Threads, error)
	Say(context.Context, SayRequest) (TalkDone, error)
	Reply(ctx context.Context, thread string, req ReplyRequest) (TalkDone, error)
	TakeBack(ctx context.Context, thread string, way Way) (TalkDone, error)
}

// threadsResponse has what a page needs too.
type threadsResponse struct {
	Threads
	Nodes map[string][]markdown.Node `json:"nodes,omitempty"` // with nodes=true: each text as a tree, by its id
}

func (s *server) talkRoutes(mux *router) {
	if s.Talk == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/talk", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (threadsResponse, error) { return s.threads(ctx, r.URL.Query()) })
	})
	mux.HandleFunc("POST /api/v1/talk", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Talk.Say) })
	mux.HandleFunc("POST /api/v1/talk/{thread}", func(w http.ResponseWriter, r *http.Request) {
		handleJSON(w, r, func(ctx context.Context, req ReplyRequest) (TalkDone, error) {
			return s.Talk.Reply(ctx, r.PathValue("thread"), req)
		})
	})
	mux.HandleFunc("DELETE /api/v1/talk/{thread}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (TalkDone, error) {
			return s.Talk.TakeBack(ctx, r.PathValue("thread"), Way{Propose: r.URL.Query().Get("propose") == "true"})
		})
	})
}

func (s *server) threads(ctx context.Context, q url.Values) (out threadsResponse, err error) {
	req := TalkRequest{Repo: q.Get("repo"), Thread: q.Get("thread")}
	waiting, err := journalRequest(url.Values{"wait": {q.Get("wait")}})
	if req.Wait = waiting.Wait; err == nil && q.Has("after") {
		req.After, err = indexOf(q, "after")
	}
	if err != nil {
		return out, err
	}
	if out.Threads, err = s.Talk.Threads(ctx, req); q.Get("nodes") != "true" {
		return out, err
	}
	out.Nodes = map[string][]markdown.Node{}
	for _, th := range out.Threads.Threads {
		for _, text := range th.Texts {
			out.Nodes[text.ID] = orEmpty(markdown.Parse(text.Text))
		}
	}
	return out, err
}

var _ Talk = (*Client)(nil)

// Threads lists those of a repository, one of them, or the inbox.
func (c *Client) Threads(ctx context.Context, req TalkRequest) (res Threads, err error) {
	q := url.Values{"repo": {req.Repo}, "thread": {req.Thread}, "after": {strconv.FormatUint(req.After, 10)}, "wait": {req.Wait.String()}}
	err = c.call(ctx, http.MethodGet, "talk?"+q.Encode(), nil, &res)
	return res, err
}

// Say begins a thread, or changes what is taken here.
func (c *Client) Say(ctx context.Context, req SayRequest) (res TalkDone, err error) {
	err = c.call(ctx, http.MethodPost, "talk", req, &res)
	return res, err
}

// Reply writes in a thread, or decides about it.
func (c *Client) Reply(ctx context.Context, thread string, req ReplyRequest) (res TalkDone, err error) {
	err = c.call(ctx, http.MethodPost, "talk/"+url.PathEscape(thread), req, &res)
	return res, err
}

// TakeBack removes your texts in a thread from every node that hears of it.
func (c *Client) TakeBack(ctx context.Context, thread string, way Way) (res TalkDone, err error) {
	err = c.call(ctx, http.MethodDelete, "talk/"+url.PathEscape(thread)+"?propose="+strconv.FormatBool(way.Propose), nil, &res)
	return res, err
}
