package httpapi

import (
	"context"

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

// Talk adds the routes for discussion threads.
func (m *Mux) Talk(talk Talk) {
	handle(m, api.RouteThreads, func(ctx context.Context, p api.ThreadsParams) (api.ThreadsResponseBody, error) {
		p.Wait = min(p.Wait, maxJournalWait)
		threads, err := talk.Threads(ctx, p.TalkRequest)
		out := api.ThreadsResponseBody{Threads: threads}
		if p.Nodes {
			out.Nodes = parseTexts(threads)
		}
		return out, err
	})
	handle(m, api.RouteSay, talk.Say)
	handle(m, api.RouteReply, func(ctx context.Context, p api.ReplyParams) (api.TalkDone, error) {
		return talk.Reply(ctx, p.Thread, p.Body)
	})
	handle(m, api.RouteTakeBack, func(ctx context.Context, p api.TakeBackParams) (api.TalkDone, error) {
		return talk.TakeBack(ctx, p.Thread, api.Way(p.WayParams))
	})
}

// parseTexts returns the Markdown tree of each message, by its id.
func parseTexts(threads api.Threads) map[string][]markdown.Node {
	nodes := map[string][]markdown.Node{}
	for _, th := range threads.Threads {
		for _, text := range th.Texts {
			nodes[text.ID] = orEmpty(markdown.Parse(text.Text))
		}
	}
	return nodes
}
