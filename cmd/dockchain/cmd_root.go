package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/node/author/keeper"
)

// global is the state that all commands share: global flags, environment and output.
type global struct {
	args    []string // the command line
	ui      *ui
	env     func(string) (string, bool)
	home    string
	config  string
	network string // network to act on; "" means the first of the node's networks
	yes     bool   // --yes was given
	homeErr error  // set if the data directory cannot be determined
	homeSet bool   // true if the user chose the data directory explicitly
	// givenNetwork is the value of --network on the command line, also for the commands with a flag of their own.
	givenNetwork string
	// emptyAudienceFlag is a flag that chooses the audience and was given an empty value, such as "--home".
	emptyAudienceFlag string
	// service is the systemd service that the OS package installs. If useService is true, commands use that service's
	// node. The home field then names the service's data directory, and own.home names the user's.
	service    systemService
	useService bool
	// mayActAsOwner lets root open another user's stopped node as that user. A command may set it if it writes to the
	// data directory only through the node.
	mayActAsOwner bool
	own           struct {
		home string
		err  error
	}
	// configErr is the error from reading the configuration. It is kept for commands, such as doctor, that run even if
	// the configuration is invalid.
	configErr error
	// configSkipped is why the default configuration file could not be read, or nil.
	configSkipped error
	// configSet is true if --config was given.
	configSet bool
	file      fileConfig // the parsed configuration file
	started   bool       // the command line was parsed, so later errors are not usage errors
	isRestart bool       // this process is a node that has restarted itself

	// commands has the declared commands. The root and those that cobra adds by itself get the zero value.
	commands map[*cobra.Command]command
	command  command // the one that runs
	// stored has the images on the disk, once a short name has needed them. All arguments share that listing.
	stored []localEntry

	signing     signing
	ciKey       string        // the key for CI, if the command uses one
	givenKey    *keeper.CIKey // the key for CI, also if the command cannot use it; nil if it has read none
	needsOwnLog bool          // with that key, the command names an image under me/
	// isHomeTemporary and hasTempNode say what exists only for this command, until cleanups have run.
	isHomeTemporary, hasTempNode bool
	cleanups                     []func() error
}

func newRootCommand(g *global) *cobra.Command {
	root := &cobra.Command{
		Use:   "dockchain",
		Short: "A peer-to-peer cache and registry for container images",
		Long: `A peer-to-peer cache and registry for container images, in one program. Pull each image once
for a whole team, and publish signed images. Every image is verified before it is accepted.`,
		Example: `  dockchain quickstart
  dockchain run
  dockchain setup docker
  dockchain pin postgres:17
  dockchain publish debian:12 --as me/debian:12
  dockchain search debian
  dockchain fetch alice/debian:12 --load`,
		Version:       version(),
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          cobra.NoArgs,
		RunE:          func(cmd *cobra.Command, _ []string) error { return printShortHelp(cmd) },
		PersistentPreRunE: func(cmd *cobra.Command, args []string) error {
			if err := g.readEmptyFlags(cmd); err != nil {
				return err
			}
			if err := g.prepare(cmd); err != nil {
				return err
			}
			if err := checkArgs(g.commands[cmd], args); err != nil {
				return err
			}
			if err := g.prepareSigning(cmd); err != nil {
				return err
			}
			if err := g.selectNetwork(cmd, args); err != nil {
				return err
			}
			return g.chooseKeeper(cmd.Context())
		},
	}
	root.SetVersionTemplate("dockchain {{.Version}}\n")
	root.SetOut(g.ui.out)
	root.SetErr(g.ui.err)
	installHelp(root)
	g.addFlags(root.PersistentFlags())
	// run and author create have a flag of that name with another meaning, which hides this one.
	root.PersistentFlags().StringVar(&g.network, "network", "", "`name`: one of the node's networks (default: the setting default_network, else its first)")
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(formats(), cobra.ShellCompDirectiveNoFileComp))
	_ = root.RegisterFlagCompletionFunc("color", cobra.FixedCompletions(colourModes(), cobra.ShellCompDirectiveNoFileComp))
	_ = root.MarkPersistentFlagDirname("home")
	g.addCommands(root)
	addYesShorthand(root)
	addCompletions(root)
	normalizeFlags(root)
	g.addKeeperFlags()
	root.SetFlagErrorFunc(flagError)
	return root
}

// addCommands adds all commands and help topics to root.
func (g *global) addCommands(root *cobra.Command) {
	g.commands, root.Annotations = map[*cobra.Command]command{}, map[string]string{}
	g.addSection(root, "Start here",
		newQuickstartCommand(g), newRunCommand(g), newWebCommand(g), newPublishCommand(g), newSearchCommand(g),
		newFetchCommand(g), newVerifyCommand(g), newStatusCommand(g), newDoctorCommand(g),
	)
	g.addSection(root, "Images and repositories",
		newImagesCommand(g), newRemoveCommand(g), newBlockCommand(g), newUnblockCommand(g), newFetchesCommand(g),
		newPreheatCommand(g), newShowCommand(g), newDiffCommand(g), newRebuildCommand(g), newStandingCommand(g),
		newLoadCommand(g), newSaveCommand(g), newShareCommand(g), newUnshareCommand(g), newPinCommand(g),
		newUnpinCommand(g), newRepoCommand(g), newPullsCommand(g), newNewsCommand(g), newStatsCommand(g),
		newEventsCommand(g), newJournalCommand(g), newSetupCommand(g),
	)
	g.addSection(root, "Authors",
		newTrustCommand(g), newAliasCommand(g), newAuthorCommand(g), newRevokeCommand(g), newEndorseCommand(g),
		newAttestCommand(g), newTalkCommand(g), newOpenCommand(g), newDiscloseCommand(g), newVouchCommand(g),
		newJudgementCommand(g), newTransferCommand(g), newAcceptCommand(g),
	)
	g.addSection(root, "Logs and witnesses",
		newLedgerCommand(g), newWitnessCommand(g),
	)
	g.addSection(root, "The node",
		newConfigCommand(g), newRestartCommand(g), newStopCommand(g), newTopCommand(g), newPeersCommand(g),
		newNetworkCommand(g), newLimitsCommand(g), newGCCommand(g), newIndexCommand(g), newBackupCommand(g),
		newRestoreCommand(g), newRepairCommand(g), newLoaderCommand(g), newMountsCommand(g),
	)
	g.addSection(root, "This program",
		newCompletionCommand(root), newManCommand(g), newHelpCommand(root), newVersionCommand(g),
	)
	for _, topic := range []*cobra.Command{
		newAllTopic(), newExitCodesTopic(), newEnvironmentTopic(), newQuotasTopic(), newOutputTopic(),
		newNotificationsTopic(), newRegistryTopic(), newBitTorrentTopic(), newSigningTopic(),
	} {
		topic.ValidArgsFunction = cobra.NoFileCompletions
		root.AddCommand(topic)
	}
}

// addFlags registers the global flags.
func (g *global) addFlags(f *pflag.FlagSet) {
	f.StringVar(&g.config, "config", "", "`file`: configuration (default ~/.config/dockchain/config.toml)")
	f.StringVar(&g.ui.colour, "color", colourAuto, "`auto|always|never`: colours; auto is for terminals, unless NO_COLOR is set")
	for _, s := range g.settings().settings {
		s.addTo(f)
	}
}

// prepare runs once before a command. It determines the settings from the command-line flags, the environment
// variables and the configuration file.
func (g *global) prepare(cmd *cobra.Command) error {
	g.configErr = g.resolveSettings(cmd)
	if !slices.Contains(formats(), g.ui.format) {
		err := fmt.Errorf("-o %s: use table, wide, json, jsonl or name", g.ui.format)
		if cmd.Flags().Changed("output") {
			return err
		}
		g.configErr = errors.Join(g.configErr, err)
		g.ui.format = formatTable
	}
	if g.configErr != nil && !g.allowsBadConfig(cmd) {
		return g.configErr
	}
	if err := g.expandPaths(cmd); err != nil {
		return err
	}
	if !slices.Contains(colourModes(), g.ui.colour) {
		return fmt.Errorf("--color %s: use auto, always or never", g.ui.colour)
	}
	g.started = true
	g.yes, _ = cmd.Flags().GetBool("yes") // false for commands without the flag
	g.warnMissingUnits(flagsMissingUnits(cmd, g.args))
	g.warnOfMisspeltVariables(os.Environ())
	if g.commands[cmd].spinner {
		g.ui.startSpinner("working")
	}
	named := g.home != ""
	g.homeSet = named
	if !named {
		g.home, g.homeErr = g.dataHome()
	}
	if g.homeErr == nil {
		g.home, g.homeErr = filepath.Abs(g.home)
	}
	if !named {
		g.chooseNode()
	}
	g.ui.adaptHint = func(text string) string { return g.adaptHint(cmd.Context(), text) }
	g.ui.network = func() string { return g.networkInHints(cmd.Context()) }
	return nil // homeErr is deferred: version and help need no data directory
}

// dataHome returns the default data directory.
func (g *global) dataHome() (string, error) {
	if dir, _ := g.env("XDG_DATA_HOME"); filepath.IsAbs(dir) { // the XDG spec says to ignore relative paths
		return filepath.Join(dir, "dockchain"), nil
	}
	home, ok := g.env("HOME")
	if !ok || home == "" {
		var err error
		if home, err = os.UserHomeDir(); err != nil {
			return "", errors.New("cannot find your home directory: choose a data directory with --home DIR")
		}
	}
	return filepath.Join(home, ".local", "share", "dockchain"), nil
}

// forEach calls do for every item in all and returns the joined errors. The doing argument names the action and
// prefixes the error text. The result wraps errPartial if only some items failed.
func (g *global) forEach(all []string, doing string, do func(string) error) error {
	var errs []error
	for _, one := range all {
		if err := do(one); err != nil {
			errs = append(errs, fmt.Errorf("%s %s: %w", doing, shorten(one, 80), err))
		}
	}
	return joinPartial(errs, len(all))
}

// joinPartial joins the errors of several attempts. The result wraps errPartial if some attempts succeeded.
func joinPartial(errs []error, attempts int) error {
	err := errors.Join(errs...)
	if err != nil && len(errs) < attempts {
		err = fmt.Errorf("%w: %w", errPartial, err)
	}
	return err
}
