package node

import "github.com/dockchains/dockchain/node/audit/watch"

// openWatcher creates the watcher of Docker Engine events, if Config.WatchDocker is set.
func (n *Node) openWatcher() {
	if n.cfg.WatchDocker {
		n.watcher = watch.New(watch.Config{}, n.journal, n.log.With("component", "watch"))
	}
}
