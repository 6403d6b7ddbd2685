package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

func newRestoreCommand(g *global) command {
	o := &restoreOptions{}
	cmd := &cobra.Command{
		Use:   "restore [FILE]",
		Short: "Restore a data directory from a backup",
		Long: `Restore a data directory from a backup of dockchain backup; - is standard input. The directory
must be empty or missing. It is restored completely or not at all. In the directory of the same,
stopped node, the command instead adds the lost files of images, and the records that dockchain
repair has lost. It lists them, and keeps everything newer.

The node gets a new peer id. It signs nothing until other nodes have reported the current length
of your author's log. Start the node, and follow this with dockchain status. If no other node can
have newer entries, add --nobody-else, now or later; later, leave out FILE.

A keeper keeps its peer id, and takes no new entries until its authors' logs are confirmed. On the
keeper, --nobody-else confirms all of them. On an author's machine, it confirms that author's log.`,
		Example: `  dockchain restore dockchain.age
  dockchain restore --home ./restored dockchain.age
  dockchain restore --passphrase-file ~/.config/dockchain/passphrase /mnt/nas/dockchain.age
  dockchain restore --nobody-else`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			g.mayActAsOwner = true
			if len(args) == 0 && o.nobodyElse {
				return runNobodyElse(cmd.Context(), g)
			}
			if len(args) == 0 {
				return &usageError{err: errors.New("FILE is missing: name the file that dockchain backup wrote"), command: cmd.CommandPath()}
			}
			return runRestore(cmd, g, o, args[0])
		},
	}
	cmd.Flags().BoolVar(&o.nobodyElse, "nobody-else", false, "sign right away: no other node has newer entries of your log")
	o.passphrase.addFlags(cmd.Flags())
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{notAName}, complete: offerFiles})
}

type restoreOptions struct {
	nobodyElse bool
	passphrase passphraseSource
}

func runRestore(cmd *cobra.Command, g *global, o *restoreOptions, file string) error {
	if err := g.useUserHome(); err != nil {
		return err
	}
	from := cmd.InOrStdin()
	if file != "-" {
		file = g.expandPath(file)
		f, err := os.Open(file)
		if err != nil {
			return fmt.Errorf("restoring a backup: %w", wrapNoFile(err))
		}
		defer f.Close()
		from = f
	}
	all, _ := membership.NetworksIn(g.home)
	primaryHome := g.home
	isSecondary := g.network != "" && !datadir.IsNew(g.home) && len(all) > 0 && all[0].Name != g.network
	if isSecondary {
		if !api.IsMemberName(g.network) {
			return &usageError{err: fmt.Errorf("--network %s: no private network has such a name", g.network), command: cmd.CommandPath()}
		}
		g.home = datadir.SecondaryHome(g.home, g.network)
	}
	if node.WasRepaired(g.home) {
		return runRefill(cmd.Context(), g, o, from, nil)
	}
	if err := datadir.MayRestore(g.home); err != nil {
		if errors.Is(err, datadir.ErrHasData) && hasRecords(g.home) && !o.nobodyElse {
			return runRefill(cmd.Context(), g, o, from, err)
		}
		if errors.Is(err, datadir.ErrHasData) {
			g.warnBeforeMove(g.contentsOfHome(cmd.Context()))
		}
		return fmt.Errorf("restoring a backup: %w", err)
	}
	passphrase, err := o.passphrase.readExisting(cmd.Context(), g)
	if err != nil {
		return err
	}
	g.ui.startSpinner("restoring the backup")
	s, err := restoreBackup(cmd.Context(), from, passphrase, g.home, o.nobodyElse)
	if err != nil {
		return fmt.Errorf("restoring %s: %w", file, err)
	}
	if isSecondary && !pathExists(filepath.Join(g.home, datadir.InvitationFile)) {
		err := fmt.Errorf("%s is not the backup of a private network such as %s; nothing was restored", file, g.network)
		return errors.Join(err, datadir.Remove(g.home))
	}
	if err := datadir.RequireNetworks(primaryHome); err != nil {
		g.warn("cannot record which networks the node needs; its next start tries again: %v", err)
	}
	r := restoreResult{Home: g.home, Asks: !o.nobodyElse, Summary: s}
	if r.Settings, err = g.installConfig(); err != nil {
		return fmt.Errorf("the data is restored, but its configuration file is still in %s: %w", g.home, err)
	}
	if err := g.ui.print(restoredView(g.ui, r)); err != nil {
		return err
	}
	if err := checkSavedFiles(g.home, r.Settings); err != nil {
		g.warn("correct this before you start the node: %s", oneLine(err.Error()))
	}
	noteInvitations(g.ui, r)
	return nil
}

// noteInvitations lists, after a restore from backup, the invitations that this node issued for a private network that
// it created. They may still contain the node's old address.
func noteInvitations(u *ui, r restoreResult) {
	names, err := node.InvitedBy(r.Home, r.Author, slog.New(slog.DiscardHandler))
	if err != nil {
		u.note("Cannot list your invitations: %v", err)
	}
	if len(names) == 0 {
		return
	}
	u.note("These invitations still work if a member runs at an address and port that they name: %s. "+
		"Otherwise add --bootstrap HOST:PORT on new machines, or issue them again.", strings.Join(names, ", "))
	if !r.Asks {
		u.note("Invitations and removals made after the backup are not in it.")
	}
}

func restoreBackup(ctx context.Context, from io.Reader, passphrase, home string, nobodyElse bool) (backup.Summary, error) {
	archive, err := backup.Unseal(from, passphrase)
	if err != nil {
		return backup.Summary{}, err
	}
	return datadir.Restore(ctx, archive, home, nobodyElse, slog.New(slog.DiscardHandler))
}

// installConfig moves the restored config.toml to the user's default configuration path, unless a file exists there.
// For a non-default data directory, such as a service's, the right path is unknown and the file stays. It returns the
// file's final path, or "" if the backup had none.
func (g *global) installConfig() (string, error) {
	from := filepath.Join(g.home, "config.toml")
	b, err := os.ReadFile(from)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return from, err
	}
	if g.configSkipped != nil {
		return from, nil // commands could not read it at the default path
	}
	to := g.configPath()
	usual, homeErr := g.dataHome()
	c, err := configFile{path: from}.decode()
	isForOtherHome := c.has("home") && g.expandPath(c.text("home")) != g.home
	if homeErr != nil || g.home != usual || g.file.path != "" || to == "" || err != nil || isForOtherHome {
		return from, nil //nolint:nilerr // an unusable file stays in the data directory
	}
	if _, err := os.Lstat(to); !errors.Is(err, fs.ErrNotExist) {
		return from, err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return from, err
	}
	err = writeAtomic(to, false, func(w io.Writer) error {
		_, err := io.Copy(w, bytes.NewReader(b))
		return err
	})
	if err != nil {
		return from, err
	}
	return to, os.Remove(from)
}

// restoreResult is the JSON output of the restore command.
type restoreResult struct {
	Home     string `json:"home"`
	Settings string `json:"settings,omitempty"` // path of the configuration file
	Asks     bool   `json:"asks"`               // the node asks peers for newer entries of its log before signing
	backup.Summary
}

func restoredView(u *ui, r restoreResult) view {
	v := view{value: r, names: []string{r.Home}, rows: append([][]string{
		{"data", r.Home}, {"as of", r.Made.Format("2006-01-02 15:04 MST")},
	}, backupRows(r.Summary)...)}
	switch r.Settings {
	case "":
	case filepath.Join(r.Home, "config.toml"):
		v.lines = append(v.lines, "The configuration file is "+r.Settings+": look through it, and copy it to where the node reads it.")
	default:
		v.lines = append(v.lines, "The configuration file is "+r.Settings+".")
	}
	if !r.Images {
		v.lines = append(v.lines, "The backup has no images, so any releases of yours are no longer on this disk. "+
			"dockchain status names them. Fetch them from peers, or publish them again.")
	}
	if r.Keeper {
		v.lines = append(v.lines, restoredKeeperLines(r)...)
	}
	if r.Asks {
		v.lines = append(v.lines, "Start the node now. "+
			"It signs nothing until other nodes have confirmed how long your log is; dockchain status shows this.")
	}
	return v
}

func restoredKeeperLines(r restoreResult) []string {
	lines := []string{"This keeper has its old peer id, so keys for CI keep working. Stop the original first. " +
		"To take a new id instead, delete " + filepath.Join(r.Home, "peer.key") + "."}
	if r.KeptImages > 0 && !r.Images {
		lines = append(lines, "It lacks "+plural(r.KeptImages, "image")+" that it kept for others, and asks peers for copies.")
	}
	if r.Asks {
		lines = append(lines, "It refuses jobs until its authors' logs are confirmed; dockchain status shows how.")
	}
	return lines
}
