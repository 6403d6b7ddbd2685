package network

import (
	"os"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
)

// openForwarding sets up journal forwarding, resuming each endpoint at its saved position.
func (n *Network) openForwarding() (err error) {
	if !n.online {
		return nil
	}
	host, err := os.Hostname()
	if err != nil {
		n.log.Debug("cannot get the host name", "err", err)
	}
	n.forwarding, err = forward.New(forward.Config{
		Sockets:   n.cfg.Sockets,
		Journal:   n.Journal,
		Endpoints: n.cfg.JournalEndpoints,
		Source:    ledger.Origin(n.cfg.Network, n.Me.ID),
		Host:      host,
		Version:   n.cfg.Version,
		Signer:    n.keyring.Current,
		Places:    n.Store.Storage(),
		Now:       n.cfg.Now,
		Log:       n.log,
	})
	return err
}

// journalEndpoints returns the backlog and last error of each journal forwarding endpoint.
func (n *Network) journalEndpoints() (out []api.JournalEndpoint) {
	if !n.online {
		return nil
	}
	for _, s := range n.forwarding.Stats() {
		e := api.JournalEndpoint{Name: s.Name, Behind: s.Behind, Error: s.LastError, Disabled: s.Disabled}
		if !s.Oldest.IsZero() {
			e.Oldest = &s.Oldest
		}
		out = append(out, e)
	}
	return out
}
