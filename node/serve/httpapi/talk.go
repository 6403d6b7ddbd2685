package httpapi

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/internal/markdown"
	"github.com/dockchains/dockchain/node/api"
)

// Talk reads and writes discussion threads about repositories. [api.Client] implements it.
type Talk interface {
	Threads(context.Context, api.TalkRequest) (api.Threads, error)
	Say(context.Context, api.SayRequest) (api.TalkDone, error)
	Reply(ctx context.Context, thread string, req api.ReplyRequest) (api.TalkDone, error)
	TakeBack(ctx context.Context, thread string, way api.Way) (api.TalkDone, error)
}

func (s *server) talkRoutes(mux *router) {
	if s.Talk == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/talk", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.ThreadsResponseBody, error) { return s.threads(ctx, r.URL.Query()) })
	})
	mux.HandleFunc("POST /api/v1/talk", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Talk.Say) })
	mux.HandleFunc("POST /api/v1/talk/{thread}", func(w http.ResponseWriter, r *http.Request) {
		handleJSON(w, r, func(ctx context.Context, req api.ReplyRequest) (api.TalkDone, error) {
			return s.Talk.Reply(ctx, r.PathValue("thread"), req)
		})
	})
	mux.HandleFunc("DELETE /api/v1/talk/{thread}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.TalkDone, error) {
			return s.Talk.TakeBack(ctx, r.PathValue("thread"), wayOf(r))
		})
	})
}

func (s *server) threads(ctx context.Context, q url.Values) (out api.ThreadsResponseBody, err error) {
	req := api.TalkRequest{Repo: q.Get("repo"), Thread: q.Get("thread")}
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
