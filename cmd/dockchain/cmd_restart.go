package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/nodectl"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// errCannotRestart means that the running node has no control socket, so its flags are unknown.
var errCannotRestart = errors.New("the running node cannot restart itself: it is an older version, or belongs to another command")

func newRestartCommand(g *global) command {
	dryRun := false
	cmd := &cobra.Command{
		Use:   "restart",
		Short: "Restart the node with its saved settings",
		Long: `Restart the node, so that it uses your saved settings and the installed version of dockchain. The
command returns when the node is ready. If no node is running, it starts one in the background.

The node first checks its settings, the files that they name, its ports, keys and trust.toml. If it
could not start with them, it keeps running, and the command fails.

The node runs the program at the path that it was started with, and follows links again. If that is
still an older program than this one, the command fails, and shows how to replace it.

The node stays in its terminal or container, and keeps its flags and environment, which override
the file. To drop those, use dockchain stop and start it again. The service is restarted through
systemd, which needs sudo. A restart does not change the node's network, so --network must name one
that it has. An invitation or an empty value in this command guards the open network, as it does
with dockchain run --detach.`,
		Example: `  dockchain config set mirror 127.0.0.1:5005
  dockchain restart`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runRestart(cmd.Context(), g, dryRun) },
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only check that this version can read the settings and rules")
	return declare(cmd, onWholeNode, signsNothing, traits{acceptsAnyNode: true, allowsBadConfig: true})
}

// restartResult is the JSON output of the restart command.
type restartResult struct {
	Home      string        `json:"home"`
	Restarted bool          `json:"restarted"` // false if no node was running, and one was started
	Addresses api.Addresses `json:"addresses"`
}

func runRestart(ctx context.Context, g *global, dryRun bool) (err error) {
	if g.configErr != nil {
		return invalidSetting(errInvalidConfig, g.configErr)
	}
	if g.homeErr != nil {
		return g.homeErr
	}
	if dryRun {
		if err := checkNodeFiles(g.home, g.nodeSources(ctx)); err != nil {
			return err
		}
		g.ui.note("This version can read the node's files. Nothing was restarted.")
		return nil
	}
	g.ui.startSpinner("restarting the node")
	// Without the lock, a concurrent restart would find no node, and start one that lacks the flags.
	unlock, err := lockDir(ctx, g.home)
	if err != nil {
		return err
	}
	defer unlock()
	isFurther, err := g.checkRestartNetwork(ctx)
	if err != nil {
		return err
	}
	s := g.nodeSources(ctx)
	if g.configSet && g.absPath(g.config) != s.File {
		return &usageError{err: fmt.Errorf("--config: the node reads %s, and a restart keeps that", s.File), command: "dockchain restart"}
	}
	if err := checkBeforeRestart(g.home, s); err != nil {
		return err
	}
	file, _ := s.read() // the node reports a file that cannot be opened
	g.warnMissingUnits(s.missingUnits(file))
	res := restartResult{Home: g.home}
	if s.service {
		res.Restarted = g.service.running(ctx)
		err = restartService(ctx, s)
	} else {
		res.Restarted, err = g.restartOrStart(ctx)
	}
	if err != nil {
		return err
	}
	if isFurther { // the user may believe that the node has changed its network
		g.warnOfOtherNetwork(ctx, g.givenNetwork)
	}
	// The service and another user's node never start with this command's variables.
	isOwnNode := !s.service && g.rejectForeignDataDir() == nil
	if isOwnNode || isFurther {
		err = g.leaveRestartSigns(ctx)
	}
	if err != nil {
		return err
	}
	g.warnCertificates(s, file)
	if err := g.checkRestartedProgram(ctx, s); err != nil {
		return err
	}
	res.Addresses, _ = g.runningAddresses(ctx)
	defer g.noteMovedPorts()
	line := "restarted the node of " + g.home
	if !res.Restarted {
		line = "started the node of " + g.home + " in the background"
		defer g.warnOpenNetwork()
	}
	return g.ui.print(view{value: res, names: []string{g.home}, lines: []string{line}})
}

func checkBeforeRestart(home string, s configSources) error {
	if err := checkNodeFiles(home, s); err != nil {
		return fmt.Errorf("nothing was restarted, so a running node keeps running: %w", err)
	}
	return nil
}

// checkNodeFiles returns an error if a restart would stop the node of home for good. The running node checks its files
// too, but it may be another version, which accepts other text than this one. So only the text is judged here.
func checkNodeFiles(home string, s configSources) error {
	if err := checkSavedFiles(home, s.File); err != nil {
		return err
	}
	if belongsToAnother(home) { // another user's process must not choose which files root opens
		s.Flags, s.Env = nil, nil
	}
	text, _, _ := configFile{path: s.File}.read()
	next, err := s.resolve(text)
	if err == nil {
		err = next.node.CheckFiles()
	}
	if errors.Is(err, typed.ErrNotText) {
		return &usageError{err: err}
	}
	return nil
}

// checkSavedFiles returns an error if this version cannot parse the configuration file, or the trust.toml of any
// network in home. It skips files that it cannot open, because only the node knows whether it needs and may read them.
func checkSavedFiles(home, config string) error {
	errs := []error{checkConfigFile(config)}
	networks, _ := membership.NetworksIn(home)
	for _, network := range networks {
		errs = append(errs, checkTrustFile(filepath.Join(network.Location, "trust.toml")))
	}
	return errors.Join(errs...)
}

func checkConfigFile(path string) error {
	_, err := configFile{path: path}.decode()
	if _, isUnopened := errors.AsType[*fs.PathError](err); isUnopened {
		return nil
	}
	return err
}

func checkTrustFile(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil //nolint:nilerr // see checkSavedFiles
	}
	if _, err := people.Read(text); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// leaveRestartSigns gives the node the signs of this command's flags and variables, which a node that restarts does not
// see. It leaves out those of settings: the node reads the file at each restart, and must forget what was removed.
func (g *global) leaveRestartSigns(ctx context.Context) error {
	_, _ = g.readCIKey() // an unusable key is no sign, and does not concern a running node
	var cfg node.Config
	cfg.Invitation, _ = g.env(invitationEnv)
	cfg.Network = g.namedNetwork()
	text, readErr := g.peekInvitation(cfg.Invitation)
	start := g.startOf(g.withSigns(cfg), text, readErr)
	start.Names = slices.DeleteFunc(start.Names, func(s audiencerule.Sign) bool { return s.Source == audiencerule.Setting })
	if start.Empty == invitationSetting {
		start.Empty = ""
	}
	save := audiencerule.AddToRequest // a restart keeps the flags of earlier commands, unless it has its own
	if g.givenNetwork != "" {
		save = audiencerule.RememberRequest
	}
	return g.withNode(ctx, func(c *api.Client) error { return g.leaveSigns(ctx, c, start, save) })
}

// checkRestartNetwork returns an error if --network names a network that the node does not have, which no restart
// changes. isFurther reports whether it names one of the node's other networks than the first.
func (g *global) checkRestartNetwork(ctx context.Context) (isFurther bool, _ error) {
	networks := g.networks(ctx)
	if g.givenNetwork == "" || len(networks) == 0 {
		return false, nil
	}
	if isNew := networks[0].Name == "" && !g.usesService(); isNew { // the node will start in the named network
		return false, nil
	}
	for i, network := range networks {
		if g.givenNetwork == network.Name || g.givenNetwork == network.Network {
			return i > 0, nil
		}
	}
	return false, &nameError{
		&usageError{err: fmt.Errorf("--network %s: a restart does not change the node's network", g.givenNetwork)},
		"to restart the node with all its networks, leave out --network; to add a private network: dockchain network join",
	}
}

// restartOrStart restarts the user's node. If none is running, it starts one and returns false.
func (g *global) restartOrStart(ctx context.Context) (restarted bool, err error) {
	_, err = callProcess(ctx, g.home, nodectl.Request{Op: nodectl.Restart})
	if !errors.Is(err, nodectl.ErrUnreachable) || errors.Is(err, fs.ErrPermission) {
		return true, err
	}
	err = g.withNode(ctx, func(*api.Client) error { return errCannotRestart })
	if !errors.Is(err, api.ErrNotRunning) || errors.Is(err, errRootNode) || errors.Is(err, errUserNodeStopped) {
		return false, err
	}
	if err := g.rejectForeignDataDir(); err != nil {
		return false, err
	}
	args := []string{"run", "--home", g.home}
	if g.configSet {
		args = append(args, "--config", g.config)
	}
	if g.givenNetwork != "" {
		args = append(args, "--network", g.givenNetwork)
	}
	_, err = startDetached(ctx, g, args)
	return false, err
}

// restartService checks the service's configuration, and has systemd restart it.
func restartService(ctx context.Context, s configSources) error {
	if os.Geteuid() != 0 {
		return errServiceNeedsRoot
	}
	// Only the service's own process can tell which files it may read.
	_, err := callProcess(ctx, s.home, nodectl.Request{Op: nodectl.Check})
	if errors.Is(err, nodectl.ErrUnreachable) {
		err = s.validate()
	}
	if err != nil {
		return err
	}
	// systemd refuses a sixth start within ten seconds, unless its counter is reset.
	_ = systemctl(ctx, "reset-failed dockchain")
	if err := systemctl(ctx, "restart dockchain"); err != nil {
		return &nodeExitError{message: err.Error(), hint: "journalctl -u dockchain shows why", code: 1}
	}
	return nil
}

// callProcess sends req to the process that runs the node of home. It returns a failure of that process as an error.
func callProcess(ctx context.Context, home string, req nodectl.Request) (nodectl.Response, error) {
	res, err := nodectl.Call(ctx, nodectl.Path(datadir.SocketPath(home)), req)
	if f := res.Failure; f != nil {
		err = &nodeExitError{message: f.Message, hint: f.Hint, code: f.Code}
	}
	return res, err
}
