package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/p2p/peeraddr"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// keyChangePatience is how long a change of keys waits for a keeper, before and after.
const keyChangePatience = 10 * time.Second

// addKeeperFlags adds --keeper to the commands that take it. It follows normalizeFlags: prepareSigning parses the value.
func (g *global) addKeeperFlags() {
	for _, c := range g.commands {
		if c.signs.takesKeeper() {
			c.Flags().String("keeper", "", "`host`: node or docker://REGISTRY/NAMESPACE that must store the result, or none (default: the setting)")
		}
	}
}

// signing is the state of a command that may append to the user's log. It is zero for other commands.
type signing struct {
	cmd       command
	keeper    string // a node's address, keeper.NoKeeper, or "" for the node's setting
	registry  registryKeeper
	needsNode bool   // a node must be started if none runs
	from      uint64 // the log's size before the command signs; 0 until then
	isProving bool   // a claim waits for its proof, before which the registry may be unreadable
	keptSize  uint64 // its size at the keeper then, which is larger if a job has not downloaded it
}

func (s signing) has(flag string) bool { return s.cmd.Flags().Changed(flag) }
func (s signing) hasKeeper() bool      { return keeper.IsNode(s.keeper) }

func (s signing) leavesContent() bool { return s.cmd.leavesContent != nil && s.cmd.leavesContent() }

// prepareSigning reads the flag --keeper and the key for CI. It must precede any use of the data directory.
func (g *global) prepareSigning(cmd *cobra.Command) (err error) {
	s := signing{cmd: g.commands[cmd]}
	switch {
	case s.cmd.runsNode:
		if _, err := g.readCIKey(); err != nil {
			return err
		}
		return g.checkKeyNetwork()
	case s.cmd.adoptsCIKey:
		return g.adoptCIKey(cmd)
	case !s.cmd.signs.takesKeeper(), s.cmd.signsOnlyWith != "" && !s.has(s.cmd.signsOnlyWith):
		return nil
	}
	if s.has("keeper") {
		value, _ := cmd.Flags().GetString("keeper")
		if s.keeper, err = keeper.NormalizeSetting(value); err != nil {
			return &usageError{err: fmt.Errorf("--keeper: %w", err), command: cmd.CommandPath()}
		}
	}
	s.registry.isSkipped = s.keeper == keeper.NoKeeper
	g.signing = s
	return g.useCIKey(cmd.Context())
}

// chooseKeeper applies the setting keeper, once the command's network is known.
func (g *global) chooseKeeper(ctx context.Context) error {
	s := &g.signing
	if !s.cmd.signs.takesKeeper() || s.has("propose") {
		return nil
	}
	if err := g.applyKeeperSetting(ctx, s); err != nil {
		return err
	}
	return s.cmd.Flags().Set("keeper", s.keeper) // for proposeFlag.mode
}

// applyKeeperSetting fills in s.keeper, unless it is set, and s.needsNode.
func (g *global) applyKeeperSetting(ctx context.Context, s *signing) error {
	var cfg node.Config
	settings := &cobra.Command{}
	addSetting(settings.Flags(), "keeper", &cfg.Keeper)
	normalizeFlags(settings)
	if err := cmp.Or(g.applySettings(settings), keeper.CheckSettings(cfg.Keeper)); err != nil {
		return &usageError{err: err}
	}
	all, network, isFirst := g.networks(ctx), g.network, true
	if len(all) > 0 {
		network = cmp.Or(network, all[0].Name)
		isFirst = network == all[0].Name
	}
	if s.cmd.scope == onWholeNode && g.network == "" && len(all) > 1 { // it picks a network later
		s.needsNode = len(cfg.Keeper) > 0
	} else {
		setting := keeper.SettingFor(cfg.Keeper, network, isFirst)
		isPrivate := slices.ContainsFunc(all, func(n api.Network) bool { return n.Name == network && n.Private })
		if isPrivate && keeper.RegistryOf(setting) != "" { // everybody can read a registry
			setting = ""
		}
		s.keeper = cmp.Or(s.keeper, setting)
	}
	if namespace := keeper.RegistryOf(s.keeper); namespace != "" { // the node signs as it does without a keeper
		s.registry.namespace, s.keeper = namespace, keeper.NoKeeper
	}
	s.needsNode = s.needsNode || s.hasKeeper() || s.registry.namespace != ""
	return nil
}

// ensureNode starts a node for the rest of the command, unless one is running. Other commands that need one wait.
func (g *global) ensureNode(ctx context.Context) error {
	if g.signing.needsNode = false; g.hasTempNode {
		return nil
	}
	unlock, err := lockDir(ctx, g.home)
	if err != nil {
		return err
	}
	if err := g.withNode(ctx, func(*api.Client) error { return nil }); !g.lacksNode(err) {
		unlock()
		return nil
	}
	g.cleanups = append(g.cleanups, func() error { unlock(); return nil })
	if g.ciKey == "" && !(node.Config{Home: g.home}).HasAuthor() {
		return &nameError{fmt.Errorf("%s has no author", g.home),
			"in a job, set " + ciKeyEnv + " to what dockchain author ci-key prints; for a new author, run dockchain author create"}
	}
	stop, err := g.startTempNode(ctx, func(cfg *node.Config) {
		cfg.FindPeers, cfg.MDNS, cfg.PortMapping, cfg.MainlineDHT, cfg.MainlineByHome = false, false, false, false, false
		if g.signing.hasKeeper() {
			cfg.Keeper = []string{keeper.JoinSetting(g.network, g.signing.keeper)}
		}
		if g.ciKey != "" {
			*cfg = withFreePorts(*cfg)
			cfg.BitTorrent, cfg.Invitation, cfg.Guests = "", "", guests.Config{}
			if g.mayOmitLog() {
				cfg.PublishOnly = &keeper.PublishOnly{MaxLog: keeper.ShortLog}
			}
		}
	})
	if err == nil {
		g.cleanups, g.hasTempNode = append(g.cleanups, stop), true
	}
	return err
}

// mayOmitLog reports whether a job can do without a long log. A data directory that outlives the job keeps the log,
// because a restored keeper gets its lost entries from there.
func (g *global) mayOmitLog() bool {
	return g.isHomeTemporary && g.signing.cmd.onlyPublishes && !g.signing.has("propose")
}

// cleanUp stops the node and deletes the directory that exist only for this command.
func (g *global) cleanUp() (err error) {
	for _, f := range slices.Backward(g.cleanups) {
		err = errors.Join(err, f())
	}
	g.cleanups, g.hasTempNode = nil, false
	return err
}

// beforeSigning gets the keeper's entries, on which the command may depend.
func (g *global) beforeSigning(ctx context.Context, c *api.Client) error {
	s := &g.signing
	if !s.cmd.signs.takesKeeper() || s.from > 0 || s.has("propose") || s.isProving {
		return nil
	}
	if s.leavesContent() && g.isHomeTemporary {
		return &nameError{errors.New("a keeper stores only the entry, so its content would end with this job"),
			"run this command on a machine whose node keeps running"}
	}
	c = c.In(g.network)
	if s.hasKeeper() {
		synced, err := s.sync(ctx, c, api.SyncRequest{})
		if err != nil && !s.cmd.changesKeys {
			return err
		}
		s.keeper, s.keptSize = cmp.Or(synced.Keeper, s.keeper), synced.Size
	}
	if err := g.prepareRegistry(ctx, c); err != nil {
		return err
	}
	s.from = logSize(ctx, c)
	return nil
}

// afterSigning returns nil once the keeper has the command's entries. Without one, it warns if no peer has them.
func (g *global) afterSigning(ctx context.Context, c *api.Client) error {
	s := g.signing
	if s.from == 0 || s.cmd.notesCopies || s.isProving {
		return nil
	}
	c = c.In(g.network)
	g.signing.from = logSize(ctx, c)
	keepsRegistry := s.cmd.claimsName && (s.registry.isChanging() || s.registry.isRestoring)
	if g.signing.from == s.from && !s.cmd.syncsAlways && !keepsRegistry {
		return nil
	}
	isRegistry, err := g.finishRegistry(ctx, c, api.KeeperCheckRequest{From: s.from})
	if s.registry.isChanging() || isRegistry {
		g.signing.from = logSize(ctx, c) // it may have signed the choice of a keeper
	}
	if isRegistry {
		return err
	}
	synced, err := s.sync(ctx, c, api.SyncRequest{})
	switch {
	case err != nil:
		return &nameError{fmt.Errorf("%w: it is signed, but the keeper has not confirmed it: %v", errPartial, err),
			"do not repeat the command; the keeper gets the entries when it meets your running node, or when you sign again"}
	case !synced.Copied:
		g.ui.note("No other node has confirmed this entry yet. Keep your node running (dockchain run), or use --keeper.")
	case synced.Keeper != "" && s.leavesContent():
		g.ui.note("%s has the entry. Only this node has its content, so keep it running.", keeper.HostOf(synced.Keeper))
	case synced.Keeper != "":
		g.ui.note("Kept by %s.", keeper.HostOf(synced.Keeper))
	}
	return nil
}

func (s signing) sync(ctx context.Context, c *api.Client, req api.SyncRequest) (api.Synced, error) {
	if s.cmd.changesKeys {
		limited, cancel := context.WithTimeout(ctx, keyChangePatience)
		defer cancel()
		ctx = limited
	}
	req.Keeper = s.keeper
	return c.Sync(ctx, req)
}

// keepPublished uploads the log if the keeper is a registry, and prints who stores a published image.
func (g *global) keepPublished(ctx context.Context, c *api.Client, p api.Published) error {
	signed := api.KeeperCheckRequest{From: g.signing.from, Image: digest.Digest(p.Digest)}
	isRegistry, err := g.finishRegistry(ctx, c, signed)
	if !isRegistry {
		g.noteCopies(ctx, c, p)
	}
	return err
}

// noteCopies prints which nodes store a published image.
func (g *global) noteCopies(ctx context.Context, c *api.Client, p api.Published) {
	if p.Keeper != "" {
		g.ui.note("Kept by %s.", keeper.HostOf(p.Keeper))
		if p.Displaced != "" {
			g.ui.note("It no longer keeps %s.", strings.ReplaceAll(p.Displaced, ",", ", "))
		}
		return
	}
	if synced, err := c.Sync(ctx, api.SyncRequest{Keeper: keeper.NoKeeper, Image: p.Digest}); err == nil && !synced.Copied {
		g.ui.note("No other node has this image yet. Keep your node running, or publish with --keeper.")
	}
	g.warnOfClosedLink(ctx, c, p.Magnet)
}

// useRegistry is the hint that suggests a registry as the keeper.
const useRegistry = "let a registry keep your releases: dockchain author claim REGISTRY/NAMESPACE, " +
	"then publish with --keeper docker://REGISTRY/NAMESPACE"

// warnOfClosedLink warns if strangers in the public network may be unable to reach the node of a new magnet link.
func (g *global) warnOfClosedLink(ctx context.Context, c *api.Client, magnet string) {
	link, err := metainfo.ParseMagnet(magnet)
	scope := peeraddr.ScopeOf(link.Addrs)
	if err != nil || scope == peeraddr.Open || scope == peeraddr.ThisMachine { // only a setting keeps a node on loopback
		return
	}
	s, err := c.BriefStatus(ctx)
	if err != nil || s.Network != "public" || s.Private != nil || s.Reach == "public" { // its router forwards the port
		return
	}
	if s.MeetingOff != "" {
		g.warn("strangers may be unable to use this link: it has no address that they can dial, and they cannot find "+
			"your node through BitTorrent's DHT, because %s. Change that setting, or %s", s.MeetingOff, useRegistry)
		return
	}
	g.warn("strangers may be unable to use this link: it has no address that they can dial. They can meet your running "+
		"node through BitTorrent's DHT, but some routers prevent that. To be sure, forward TCP and UDP port 4747 to this "+
		"machine, or %s", useRegistry)
}

// logSize returns the number of entries in the user's log, or 0 if it cannot be read.
func logSize(ctx context.Context, c *api.Client) uint64 {
	log, _ := c.Log(ctx, api.LogRequest{Author: "me", Limit: 1})
	return log.Size
}

// checkedKeeper returns the value to save in the file of sources for the setting keeper. It adds the peer id of a node,
// if that confirms that it follows the user.
func (g *global) checkedKeeper(ctx context.Context, sources configSources, value string) string {
	normal, err := keeper.NormalizeSetting(value)
	network, address := keeper.SplitSetting(normal)
	if err == nil && keeper.RegistryOf(address) != "" {
		g.leaveNodeKeeper(ctx, sources, network)
	}
	if err != nil || !keeper.IsNode(address) || strings.Contains(address, "/p2p/") {
		return value // saving reports the error
	}
	synced, err := g.syncWith(ctx, network, address)
	if err != nil {
		g.warn("%s; until you set it again, any node at that address counts as your keeper", oneLine(err.Error()))
		return value
	}
	return keeper.JoinSetting(network, synced.Keeper)
}

// syncWith exchanges the user's entries with the keeper at address. It starts a node for that if none runs.
func (g *global) syncWith(ctx context.Context, network, address string) (synced api.Synced, _ error) {
	g.signing.needsNode = true
	err := g.withNode(ctx, func(c *api.Client) (err error) {
		synced, err = c.In(network).Sync(ctx, api.SyncRequest{Keeper: address})
		return err
	})
	return synced, errors.Join(err, g.cleanUp())
}
