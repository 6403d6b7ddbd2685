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

// systemService is where the node of a package runs, as another user and for a group: see
// dockchain.service in cmd/release/files. Commands ask it where their user has no data of
// their own. The zero value is none.
type systemService struct {
	socket, home, config string
	unit                 string // the file that is there while the package is installed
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
	// errNotInGroup: the service is there, and this user may not ask it.
	errNotInGroup = errors.New("not permitted: only members of the group dockchain may use this machine's node")
	// errServiceStopped: the service is installed, and does not run.
	errServiceStopped = errors.New("the service dockchain is not running")
	// errServiceRunning: a second node beside the service's is none that somebody wants by accident.
	errServiceRunning = errors.New("a node already runs on this machine, as the service dockchain")
	// errUserNodeStopped: this user has data of his own, and the service's node is another.
	errUserNodeStopped = errors.New("your own node is not running, but the service dockchain is")
)

// running tells whether the service's node answers, or would answer others.
func (s systemService) running(ctx context.Context) bool {
	if s.socket == "" {
		return false
	}
	c := api.NewSocketClient(s.socket)
	defer c.Close()
	_, err := c.Version(ctx)
	return err == nil || errors.Is(err, fs.ErrPermission)
}

// installed tells whether there is such a service, running or not.
func (s systemService) installed() bool {
	for _, path := range []string{s.socket, s.unit} {
		if _, err := os.Lstat(path); path != "" && (err == nil || errors.Is(err, fs.ErrPermission)) {
			return true
		}
	}
	return false
}

// chooseNode has commands ask the service where nobody named a data directory, and the
// user's own does not exist.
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

// useUserHome is for commands that make data: it is the user's own.
func (g *global) useUserHome() error {
	if g.useService {
		g.useService, g.home, g.homeErr = false, g.own.home, g.own.err
	}
	return g.homeErr
}

// serviceError says why the service does not answer, in its own words.
func serviceError(err error) error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return causeError{errNotInGroup, err}
	case errors.Is(err, api.ErrNotRunning):
		return causeError{errServiceStopped, err}
	}
	return err
}

// noteService says that it is the service's node that answered.
func (g *global) noteService() {
	if g.useService {
		g.ui.note("this is the node of the service dockchain; to use another one, choose its data directory with --home")
	}
}

// readServiceConfig has a command see the settings of the service, where that is asked.
func (g *global) readServiceConfig(cmd *cobra.Command) {
	if !g.useService || g.configSet {
		return
	}
	home := g.home
	g.config, g.configSet = g.service.config, true
	g.configErr = g.resolveSettings(cmd)
	g.home = home // the service is told it by a flag
}
