package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

// systemService holds the paths of the packaged systemd service (cmd/release/files/dockchain.service), which runs a
// node as its own user for members of a group. Commands use it if the user has no data directory. The zero value means
// no service.
type systemService struct {
	socket, home, config string
	unit                 string // unit file; exists while the package is installed
}

// systemRoot is where commands look for the packaged service and doctor looks for the configuration of container
// clients. Only tests change it.
var systemRoot = "/"

// packagedService returns the paths of the service that the packages install.
func packagedService() systemService {
	return systemService{
		socket: filepath.Join(systemRoot, "run/dockchain/api.sock"),
		home:   filepath.Join(systemRoot, "var/lib/dockchain"),
		config: filepath.Join(systemRoot, "etc/dockchain/config.toml"),
		unit:   filepath.Join(systemRoot, "usr/lib/systemd/system/dockchain.service"),
	}
}

var (
	// errNotInGroup means that the user has no permission to use the service's socket.
	errNotInGroup = errors.New("not permitted: only members of the group dockchain may use this machine's node")
	// errServiceStopped means that the service is installed but not running.
	errServiceStopped = errors.New("the service dockchain is not running")
	// errServiceRunning prevents accidentally starting a second node next to the service.
	errServiceRunning = errors.New("a node already runs on this machine, as the service dockchain")
	// errServiceNeedsRoot means that a user other than root tried to configure or restart the service.
	errServiceNeedsRoot error = causeError{errors.New("only root may configure or restart the service dockchain"), fs.ErrPermission}
	// errUserNodeStopped means that the user has a data directory whose node is stopped, while the service is running.
	errUserNodeStopped = errors.New("your own node is not running, but the service dockchain is")
)

// running reports whether the service responds on its socket. A permission error counts as running.
func (s systemService) running(ctx context.Context) bool {
	if s.socket == "" {
		return false
	}
	c := api.NewSocketClient(s.socket)
	defer c.Close()
	_, err := c.Version(ctx)
	return err == nil || errors.Is(err, fs.ErrPermission)
}

// installed reports whether the service's socket or unit file exists.
func (s systemService) installed() bool {
	for _, path := range []string{s.socket, s.unit} {
		if _, err := os.Lstat(path); path != "" && (err == nil || errors.Is(err, fs.ErrPermission)) {
			return true
		}
	}
	return false
}

// chooseNode switches to the system service if it is installed and the user's default data directory does not exist.
func (g *global) chooseNode() {
	g.own.home, g.own.err = g.home, g.homeErr
	if g.homeErr == nil {
		if _, err := os.Stat(g.home); !errors.Is(err, fs.ErrNotExist) {
			return
		}
	}
	if g.service.installed() {
		g.useService, g.home, g.homeErr = true, g.service.home, nil
	}
}

// usesService reports whether the command's node is the service, by default or because --home names its directory.
func (g *global) usesService() bool {
	return g.useService || (g.home == g.service.home && g.service.installed())
}

// useUserHome switches from the system service back to the user's own data directory. Commands that create a data
// directory call it.
func (g *global) useUserHome() error {
	if g.useService {
		g.useService, g.home, g.homeErr = false, g.own.home, g.own.err
	}
	return g.homeErr
}

// serviceError translates a failure to connect to the service into errNotInGroup or errServiceStopped.
func serviceError(err error) error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return causeError{errNotInGroup, err}
	case errors.Is(err, api.ErrNotRunning):
		return causeError{errServiceStopped, err}
	}
	return err
}

// noteService prints a note if the command used the system service's node.
func (g *global) noteService() {
	if g.useService {
		g.ui.note("this is the node of the service dockchain; to use another one, choose its data directory with --home")
	}
}

// readServiceConfig loads the service's configuration file if the command uses the service and --config was not given.
func (g *global) readServiceConfig(cmd *cobra.Command) {
	if !g.useService || g.configSet {
		return
	}
	home := g.home
	g.config, g.configSet = g.service.config, true
	g.configErr = g.resolveSettings(cmd)
	g.home = home // the service's --home flag overrides the file
}
