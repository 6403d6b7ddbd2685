package node

import "github.com/dockchains/dockchain/node/internal/authorlog"

func (b backend) countTalk(f *authorlog.Found) {
	if f.Shared == nil {
		f.Talk = b.node.services.Talk.Count(f.Ref)
	}
}
