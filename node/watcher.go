package node

import "github.com/dockchains/dockchain/node/engine/watch"

// openWatcher opens what follows the Docker Engine, where that is wanted.
func (n *Node) openWatcher() {
	if n.cfg.WatchDocker {
		n.watcher = watch.New(watch.Config{}, n.journal, n.log.With("component", "watch"))
	}
}
