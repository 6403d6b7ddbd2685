package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/nodectl"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/serve/ports"
)

// provideMirror turns on the node's mirror if the plan p needs it, and replaces the note that asks the user to do so.
// It leaves the node alone if the plan is for another file system or another machine.
func (o *setupOptions) provideMirror(ctx context.Context, g *global, p *setup.Plan) {
	i := slices.Index(p.Notes, setup.MirrorNote(o.Mirror))
	host, _, _ := net.SplitHostPort(o.Mirror)
	if i < 0 || o.Root != systemRoot || (host != "localhost" && !net.ParseIP(host).IsLoopback()) {
		return
	}
	statusCtx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	status, running := g.statusForSetup(statusCtx)
	switch {
	case localDialAddress(status.Addresses.Mirror) == o.Mirror:
		p.Notes = slices.Delete(p.Notes, i, i+1)
	case status.Addresses.Mirror != "": // other clients may use that address
		p.Notes[i] += ", but its mirror is at " + status.Addresses.Mirror
	case o.print:
		p.Notes[i] = "without --print, this also turns on the node's mirror at " + o.Mirror
	default:
		err := g.enableMirror(ctx, o.Mirror, status.Home, running)
		switch {
		case err != nil:
			g.warn("cannot turn on the node's mirror: %s", oneLine(err.Error()))
			p.Notes[i] += ": " + g.adminCommand("config set mirror "+o.Mirror) + " && " + g.adminCommand("restart")
		case running:
			p.Notes[i] = fmt.Sprintf("saved the setting mirror = %q, and restarted the node", o.Mirror)
		default:
			p.Notes[i] = g.adaptHint(ctx, fmt.Sprintf("saved the setting mirror = %q; start the node: dockchain run", o.Mirror))
		}
	}
}

// enableMirror saves addr as the setting mirror. If the node of home is running, it is restarted.
func (g *global) enableMirror(ctx context.Context, addr, home string, running bool) error {
	if err := ports.Check(nil, []ports.Listener{{Setting: "mirror", Addr: addr}}, nil); err != nil {
		return err
	}
	if running { // the node tries the installed program on its configuration file itself
		if err := checkBeforeRestart(home, configSources{home: home}); err != nil {
			return err
		}
	}
	pairs := []string{"mirror=" + addr}
	if running && !(g.usesService() && home == g.home) {
		_, err := callProcess(ctx, home, nodectl.Request{Op: nodectl.Restart, Save: pairs})
		if errors.Is(err, nodectl.ErrUnreachable) {
			return errCannotRestart
		}
		return err
	}
	s := g.nodeSources(ctx)
	if err := g.rejectMistakenSudo(s); err != nil {
		return err
	}
	if err := s.saveEffective(ctx, pairs); err != nil || !running {
		return err
	}
	return restartService(ctx, s)
}
