package main

import (
	"errors"
	"io/fs"
	"net"
	"slices"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/config"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// notifySocketEnv is the variable in which systemd passes the readiness socket to Type=notify services. See
// sd_notify(3).
const notifySocketEnv = "NOTIFY_SOCKET"

// isService reports whether the process runs as a systemd Type=notify service.
func (g *global) isService() bool {
	path, _ := g.env(notifySocketEnv)
	return path != ""
}

// sdNotify sends a state such as "READY=1" to systemd, if NOTIFY_SOCKET is set. A failure is only a warning, because
// the variable may be inherited from another service.
func (g *global) sdNotify(state string) {
	if !g.isService() {
		return
	}
	path, _ := g.env(notifySocketEnv)
	conn, err := net.Dial("unixgram", path) // a leading @ selects an abstract socket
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

// permanentError marks a startup error that a restart would not fix.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// isPermanent reports whether a startup error needs an operator, unlike transient errors such as a busy port or a full
// disk.
func isPermanent(err error) bool {
	return slices.ContainsFunc([]error{
		store.ErrVersion, datadir.ErrOtherNetwork, config.ErrExposed, httpapi.ErrBadCertificate, httpapi.ErrBadUsers, policy.ErrMalformed, api.ErrSiteSecret,
		config.ErrClosedDoor, api.ErrBadInvitation, api.ErrNotMember, api.ErrBadTrustFile, fs.ErrPermission, fs.ErrNotExist,
		sentinel.ErrGateway,
	}, func(lasting error) bool { return errors.Is(err, lasting) })
}
