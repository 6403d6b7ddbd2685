package node

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/talk"
)

func (n *Node) openTalk() (err error) {
	rooms := n.exchange.Rooms()
	n.talk, err = talk.New(rooms.Validator.Room, talk.Config{Home: n.cfg.Home, Circle: rooms.Rater.Circle, Signer: n.journalKey.local}, n.log)
	return err
}

// Search adds the numbers of threads.
func (b backend) Search(ctx context.Context, req authorlog.SearchRequest) ([]authorlog.Found, int, error) {
	all, total, err := b.Exchange.Search(ctx, req)
	for i := range all {
		b.countTalk(&all[i])
	}
	return all, total, err
}

func (b backend) countTalk(f *authorlog.Found) {
	if f.Shared == nil {
		f.Talk = b.node.talk.Count(f.Ref)
	}
}
