package main

import (
	"errors"
	"io/fs"
	"net"
	"slices"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/people"
)

// notifySocketEnv is the variable by which systemd names the socket where a service of
// Type=notify says that it runs: sd_notify(3).
const notifySocketEnv = "NOTIFY_SOCKET"

// isService tells whether systemd waits to be told.
func (g *global) isService() bool {
	path, _ := g.env(notifySocketEnv)
	return path != ""
}

// sdNotify tells a state, as "READY=1", where somebody waits for it. A node runs on
// where nobody takes it: the variable may be left over from another service.
func (g *global) sdNotify(state string) {
	if !g.isService() {
		return
	}
	path, _ := g.env(notifySocketEnv)
	conn, err := net.Dial("unixgram", path) // a name that begins with @ is an abstract one
	if err == nil {
		_, err = conn.Write([]byte(state))
		err = errors.Join(err, conn.Close())
	}
	if err != nil {
		g.ui.note("dockchain: cannot report %s to systemd: %v", state, err)
	}
}

// exitPermanent is the exit code of a service that systemd shall not start again: EX_CONFIG
// of sysexits.h. The unit names it in RestartPreventExitStatus.
const exitPermanent = 78

// permanentError is why a node did not start, and would not the next time.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// isPermanent tells errors that somebody has to mend from those that pass, as a port in use
// or a full disk.
func isPermanent(err error) bool {
	return slices.ContainsFunc([]error{
		node.ErrNewerData, node.ErrOtherNetwork, node.ErrExposed, api.ErrBadCertificate, api.ErrBadUsers, api.ErrBadPolicy, api.ErrSiteSecret,
		node.ErrClosedDoor, api.ErrBadInvitation, api.ErrNotMember, people.ErrBadFile, fs.ErrPermission, fs.ErrNotExist,
	}, func(lasting error) bool { return errors.Is(err, lasting) })
}
