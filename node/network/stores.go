package network

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/serve/notify"
	"github.com/dockchains/dockchain/node/serve/registry"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/reputation"
)

// openData opens the on-disk stores in dependency order.
func (n *Network) openData() (err error) {
	if err := datadir.CheckComplete(n.cfg.Home); err != nil {
		return err
	}
	if err := os.MkdirAll(n.cfg.Home, 0o700); err != nil {
		return fmt.Errorf("making the data directory: %w", err)
	}
	if err := datadir.CheckLinks(n.cfg.Home); err != nil {
		return err
	}
	if err := n.checkNetworks(); err != nil {
		return err
	}
	if err := n.healing().CheckMounted(); err != nil {
		return err
	}
	if err := n.healing().GuardCopiedKeeper(); err != nil {
		return err
	}
	last := lastWritten(filepath.Join(n.cfg.DBDir(), "records"))
	if n.Store, err = store.OpenQuiet(n.cfg.DBDir(), n.log); err != nil {
		return fmt.Errorf("opening the database: %w", n.healing().OnOpenError(err))
	}
	n.onClose(n.Store.Close)
	n.protectSecrets()
	if err := n.markPrivate(); err != nil {
		return err
	}
	if err := n.openClock(last); err != nil {
		return err
	}
	onPutBack := func() error {
		return errors.Join(n.cfg.AuthorDir().MarkRestored(), n.keeperState().MarkShortened(), n.healing().RetireWitness())
	}
	if err := n.Store.PutBack(onPutBack); err != nil {
		return fmt.Errorf("recording that older data was restored: %w", err)
	}
	if err := n.openBlobs(); err != nil {
		return err
	}
	lost, err := n.reconcileFiles()
	if err != nil {
		return err
	}
	if n.cfg.Network, err = datadir.Network(n.cfg.Home, n.cfg.Network); err != nil {
		return err
	}
	if err := n.trackLayers(); err != nil {
		return fmt.Errorf("recording which layers are private: %w", err)
	}
	n.Ledger = ledger.New(n.Store.Ledgers(), n.cfg.Network)
	if n.Index, err = openIndex(filepath.Join(n.cfg.Home, "index"), n.log); err != nil {
		return fmt.Errorf("opening the index: %w", err)
	}
	n.onClose(n.Index.Close)
	n.pushed = registry.NewKeeper(n.Store.Registry(), n.Blobs)
	if err := n.mendRecords(lost); err != nil {
		return err
	}
	n.reputation = reputation.New(reputation.Config{Now: n.SafeNow})
	if err := n.Store.LoadReputation(n.reputation); err != nil {
		return fmt.Errorf("reading reputation: %w", err)
	}
	notifications := n.cfg.Notify
	notifications.Sockets = n.cfg.Sockets
	if notifications.Now == nil {
		notifications.Now = n.cfg.Now
	}
	if n.Notify, err = notify.New(notifications, n.Store.Notify(), n.log); err != nil {
		return err
	}
	n.onClose(n.Notify.Close)
	return nil
}

// openIndex opens the search index. It replaces a damaged one with an empty one, which the services refill from the
// ledger.
func openIndex(dir string, log *slog.Logger) (*index.Index, error) {
	i, err := index.Open(dir, log)
	if !errors.Is(err, index.ErrRebuild) {
		return i, err
	}
	log.Info("the search index is being rebuilt; searches find less until it is done")
	log.Debug("the search index cannot be used", "err", err) // err may contain the whole old index mapping
	return index.Create(dir, log)
}

func (n *Network) openAuthor() (err error) {
	n.Me = new(identity.Author)
	if n.ciKey != nil {
		*n.Me, err = n.cfg.AuthorDir().OpenWith(context.Background(), *n.ciKey, n.Ledger)
		return err
	}
	isNew := !n.cfg.HasAuthor()
	*n.Me, err = n.cfg.AuthorDir().Open(context.Background(), n.cfg.Network, n.cfg.AuthorWorkBits(), n.Ledger)
	if err == nil && isNew {
		err = n.markUnchosenNetwork()
	}
	if err != nil {
		return fmt.Errorf("opening this node's author: %w", err)
	}
	keys, err := n.Ledger.Keys(n.Me.ID)
	if err == nil {
		n.healing().ReportMismatchedKey(keys)
	}
	return err
}

// openUpstream opens the client for third-party registries.
func (n *Network) openUpstream() error {
	cfg := n.cfg.Upstream
	cfg.Sockets = n.cfg.Sockets
	if n.cfg.UpstreamLogin && cfg.Credentials == nil && cfg.Logins == nil {
		cfg.Logins = upstream.Logins()
	}
	if cfg.UserAgent == "" {
		cfg.UserAgent = "dockchain/" + n.cfg.Version
	}
	if cfg.Now == nil {
		cfg.Now = n.cfg.Now
	}
	n.Upstream = upstream.New(cfg)
	n.onClose(n.Upstream.Close)
	return nil
}
