package main

import (
	"os"
	"os/user"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// useSudoUser switches to the data and settings of the user who ran sudo, unless root's node or the service is the
// likelier subject. The process stays root, so that it can read the clients' files.
func (g *global) useSudoUser(cmd *cobra.Command) error {
	name, _ := g.env("SUDO_USER")
	if os.Geteuid() != 0 || name == "" || name == "root" || g.homeSet {
		return nil
	}
	u, err := user.Lookup(name)
	if _, runs := g.runningAddresses(cmd.Context()); err != nil || runs {
		return nil
	}
	theirs := filepath.Join(u.HomeDir, ".local", "share", "dockchain")
	if (g.useService || pathExists(g.home)) && !pathExists(datadir.SocketPath(theirs)) {
		return nil
	}
	env := g.env
	g.env = func(key string) (string, bool) {
		if key == "HOME" {
			return u.HomeDir, true
		}
		return env(key)
	}
	g.home, g.useService = "", false
	g.ui.note("This is the node of %s. Use sudo only for the fixes that include it.", name)
	return g.prepare(cmd)
}
