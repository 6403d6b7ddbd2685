package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/node/upkeep/healing"
)

// A RepairReport describes the database of one network after [Repair].
type RepairReport struct {
	Home     string         `json:"home"`
	Repaired bool           `json:"repaired"`            // by this call; otherwise the rest is about any earlier repair
	Records  int            `json:"records"`             // how many the repair has kept
	SetAside string         `json:"set_aside,omitempty"` // the folder with the damaged files
	Lost     []healing.Line `json:"lost"`                // what may be lost
	Fillable bool           `json:"fillable"`            // records are lost, and [Refill] has not been tried
	Doubts   []string       `json:"doubts"`              // why the node stays offline, unless they were accepted
	Returned []healing.Line `json:"returned,omitempty"`  // set by Refill
	HasMore  bool           `json:"-"`                   // another Refill from the same backup brings more blobs

	// EmptyBlobs is the folder of the blobs, if this call has accepted that it lacks all kept images.
	EmptyBlobs string `json:"empty_blobs,omitempty"`
	// MissingNetworks are the folders of secondary networks, or networks/ itself, that this call has given up.
	MissingNetworks []string `json:"missing_networks,omitempty"`
}

// Repair repairs the damaged databases in cfg.Home and its secondary networks, in place. The node must be stopped.
//
// If a loss may make the node serve what it had refused, [New] fails until a call with acceptDoubts.
func Repair(cfg Config, acceptDoubts bool, log *slog.Logger) (all []RepairReport, _ error) {
	names, err := datadir.SecondaryNames(cfg.Home)
	if err != nil {
		return nil, err
	}
	networks := []Config{cfg}
	for _, name := range names {
		networks = append(networks, cfg.ForSecondary(name))
	}
	for _, network := range networks {
		r, err := repairNetwork(network, acceptDoubts, log)
		if err != nil {
			return all, fmt.Errorf("repairing %s: %w", network.Home, err)
		}
		all = append(all, r)
	}
	return all, nil
}

func repairNetwork(cfg Config, acceptDoubts bool, log *slog.Logger) (r RepairReport, _ error) {
	if err := cmp.Or(datadir.CheckComplete(cfg.Home), datadir.CheckLinks(cfg.Home)); err != nil {
		return r, err
	}
	dir := healing.In(cfg.Home, log)
	if err := dir.GuardCopiedKeeper(); err != nil {
		return r, err
	}
	wasUnmounted, isOther := dir.CheckMounted() != nil, dir.HasOtherDatabase()
	if err := store.Repair(cfg.DBDir(), log); err != nil {
		return r, err
	}
	if err := dir.AcceptDatabase(isOther); err != nil {
		return r, err
	}
	lost, err := loss.Read(cfg.DBDir())
	if err != nil {
		return r, err
	}
	err = whileOffline(cfg, log, func(n *network.Network) (err error) {
		if r, err = repairReport(n); err != nil {
			return err
		}
		r.MissingNetworks, err = datadir.AcceptNetworks(cfg.Home)
		if err != nil {
			return err
		}
		lacked, err := n.AcceptEmptyBlobs()
		if lacked {
			r.EmptyBlobs = filepath.Join(cfg.Home, "blobs")
		}
		if err != nil || !acceptDoubts {
			return err
		}
		return dir.AcceptDoubts()
	})
	r.Repaired = wasUnmounted || lost.Stage == loss.Found
	return r, err
}

func repairReport(n *network.Network) (RepairReport, error) {
	db := Config{Home: n.Home()}.DBDir()
	lost, err := loss.Read(db)
	if err != nil {
		return RepairReport{}, err
	}
	lines, err := healing.Describe(lost, n.Store)
	r := RepairReport{
		Home:     n.Home(),
		Records:  lost.Records,
		Lost:     append([]healing.Line{}, lines...),
		Fillable: lost.NeedsBackup(),
		Doubts:   append([]string{}, lost.Doubts...),
	}
	if dir := filepath.Join(db, "records", lost.SetAside); lost.SetAside != "" && !filesys.IsEmpty(dir) {
		r.SetAside = dir
	}
	return r, err
}

// WasRepaired reports whether the database in home has been through a repair, so that a backup goes to [Refill].
func WasRepaired(home string) bool {
	lost, err := loss.Read(Config{Home: home}.DBDir())
	return err == nil && (lost.SetAside != "" || !lost.Fillable().IsEmpty())
}

// Refill takes from a backup the records that [Repair] could not read, and the lost blobs that the records name. It
// changes nothing else. The node must be stopped.
//
// After an error, the report lists what has returned until then.
func Refill(cfg Config, archive io.Reader, log *slog.Logger) (r RepairReport, _ backup.Summary, _ error) {
	var refill healing.Refill
	var refillErr error
	err := whileOffline(cfg, log, func(n *network.Network) error {
		refill, refillErr = healing.In(cfg.Home, log).Refill(context.Background(), n.RefillDeps(), archive)
		return nil
	})
	if err != nil {
		return r, refill.Backup, err
	}
	err = whileOffline(cfg, log, func(n *network.Network) (err error) {
		if r, err = repairReport(n); err == nil {
			r.Returned, err = refill.Returned(n.Store)
		}
		if err == nil {
			r.HasMore, err = refill.HasMore(context.Background(), n.RefillDeps())
		}
		return err
	})
	return r, refill.Backup, errors.Join(refillErr, err)
}

func whileOffline(cfg Config, log *slog.Logger, do func(*network.Network) error) error {
	n, err := open(cfg, network.Options{Offline: true, Recovering: true}, log)
	if err != nil {
		return err
	}
	return errors.Join(do(n.primary), n.Close())
}
