package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/upkeep/backup"
)

// errExists means that the output file exists and --force was not given.
var errExists = errors.New("the file already exists")

type backupOptions struct {
	images, force bool
	passphrase    passphraseSource
}

func newBackupCommand(g *global) command {
	o := &backupOptions{}
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up keys, logs, pins and settings to an encrypted file",
		Long: `Back up the node to an encrypted file, whether the node is running or not. The backup has your
author's keys, all logs, names, pins, statistics, the people you trust and the configuration file.
A keeper's backup also has its peer id. Without the passphrase, nobody can open the file, including
you.

The backup includes the images that may exist nowhere else: your releases, pushed, imported and
kept images, and pins that their registry no longer has. --images adds the cache, and
--images=false leaves out all layers.

Each further network of the node gets a file of its own beside FILE, such as
dockchain.network-acme.age. --network backs up only one.

The command asks for the passphrase, or reads it from --passphrase-file or from
DOCKCHAIN_PASSPHRASE. FILE appears when it is complete; - is standard output. If the node is a
service, run this as root.

To restore the backup, use dockchain restore FILE. To open it without dockchain, use age -d FILE |
tar -x.`,
		Example: `  dockchain backup dockchain.age
  dockchain backup --images /mnt/usb/dockchain.age
  dockchain backup --force --passphrase-file ~/.config/dockchain/passphrase /mnt/nas/dockchain.age`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return runBackup(cmd, g, o, args[0]) },
	}
	f := cmd.Flags()
	f.BoolVar(&o.images, "images", false, "also include cached images; --images=false leaves out all layers")
	f.BoolVar(&o.force, "force", false, "overwrite FILE")
	o.passphrase.addFlags(f)
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{notAName}, complete: offerFiles})
}

// selectedImages returns the images that the flag --images asks for.
func (o *backupOptions) selectedImages(cmd *cobra.Command) api.BackupImages {
	switch {
	case o.images:
		return api.AllImages
	case cmd.Flags().Changed("images"):
		return api.NoImages
	}
	return api.KeptImages
}

func runBackup(cmd *cobra.Command, g *global, o *backupOptions, file string) error {
	ctx, stdout := cmd.Context(), file == "-"
	if out, ok := cmd.OutOrStdout().(*os.File); stdout && ok && isTerminal(out) {
		return &usageError{err: errors.New("a backup cannot be shown on a terminal: name a file"), command: cmd.CommandPath()}
	}
	if !stdout {
		file = g.expandPath(file)
		if err := checkWritable(file, o.force); err != nil {
			return fmt.Errorf("writing a backup: %w", wrapNoFile(err))
		}
	}
	passphrase, err := o.passphrase.readNew(ctx, g)
	if err != nil {
		return err
	}
	g.ui.startSpinner("writing the backup")
	g.mayActAsOwner = true
	job := backupJob{g, passphrase, o.selectedImages(cmd), o.force}
	if stdout {
		return job.writeStream(ctx, cmd.OutOrStdout())
	}
	return job.writeFiles(ctx, file)
}

// A backupJob writes the backups of one command.
type backupJob struct {
	g          *global
	passphrase string
	images     api.BackupImages
	force      bool
}

// writeStream writes the backup of one network to w.
func (j backupJob) writeStream(ctx context.Context, w io.Writer) error {
	b, err := j.seal(ctx, w, j.g.network, false)
	if err != nil {
		return fmt.Errorf("writing a backup: %w", err)
	}
	j.g.ui.note("dockchain: wrote %s; nobody can open the backup without the passphrase", units.Bytes(b.Size))
	if err := j.g.checkBackupComplete(b.Summary, j.g.network); err != nil || len(b.further) == 0 {
		return err
	}
	return &nameError{fmt.Errorf("%w: the backup lacks the networks %s", errPartial, strings.Join(b.further, ", ")),
		"name a file, or back up each network, also the first, with --network NAME"}
}

// writeFiles writes the backup to file, and those of the further networks beside it.
func (j backupJob) writeFiles(ctx context.Context, file string) error {
	b, err := j.writeFile(ctx, file, j.g.network)
	if err != nil {
		return fmt.Errorf("writing a backup: %w", err)
	}
	problems := []error{j.g.checkBackupComplete(b.Summary, j.g.network)}
	j.force = true // these belong to file, and may be left from a job that has renamed it
	for _, name := range b.further {
		further, err := j.writeFile(ctx, networkFile(file, name), name)
		if err != nil {
			problems = append(problems, fmt.Errorf("%w: writing the backup of the network %s: %v", errPartial, name, err))
			continue
		}
		b.Networks = append(b.Networks, further)
		problems = append(problems, j.g.checkBackupComplete(further.Summary, name))
	}
	if err := j.g.ui.print(backupView(b)); err != nil {
		return err
	}
	return errors.Join(problems...)
}

// networkFile returns the name for the backup of a further network that goes with file.
func networkFile(file, network string) string {
	if base, ok := strings.CutSuffix(file, ".age"); ok {
		return base + ".network-" + network + ".age"
	}
	return file + ".network-" + network
}

// writeFile writes the backup of one network to file. It keeps the previous one if that may have lost data.
func (j backupJob) writeFile(ctx context.Context, file, network string) (b backupResult, _ error) {
	err := writeAtomic(file, j.force, func(w io.Writer) (err error) { // the owner of the data may have no access to file
		if b, err = j.seal(ctx, w, network, pathExists(file)); err != nil || !j.force {
			return err
		}
		return j.g.keepEarlierBackup(ctx, file, j.passphrase, b.Summary, b.lost)
	})
	b.File = file
	return b, err
}

// seal writes the encrypted backup of one network to w. If network is "", that is the first, and the result names the
// further ones.
func (j backupJob) seal(ctx context.Context, w io.Writer, network string, replaces bool) (b backupResult, _ error) {
	err := j.g.withData(ctx, func(c *api.Client) (err error) {
		if network == "" {
			if b.further, err = furtherNetworks(ctx, c); err != nil {
				return err
			}
		}
		c = c.In(network)
		b.Summary, b.Size, err = encryptBackup(ctx, c, w, j.passphrase, j.images)
		b.lost = b.Lost
		if err == nil && !b.Images && replaces { // the previous backup may have images
			b.lost, err = lostBlobsOf(ctx, c)
		}
		return err
	})
	return b, err
}

// checkBackupComplete returns an error that wraps errPartial if the backup s lacks some of the requested images.
func (g *global) checkBackupComplete(s backup.Summary, network string) error {
	if s.KeptImages > 0 && !s.Images {
		g.warn("the backup leaves out %s that this node keeps for others, and there may be no other copy",
			plural(s.KeptImages, "image"))
	}
	if s.Lost != nil {
		return &nameError{fmt.Errorf("%w: the backup lacks %s: %s",
			errPartial, plural(s.Lost.Count, "damaged or missing file"), s.Lost.Names()), lostBlobsFix(g.home, network)}
	}
	if s.Damaged > 0 {
		return fmt.Errorf("%w: the backup lacks %s", errPartial, plural(s.Damaged, "damaged file"))
	}
	return nil
}

// furtherNetworks returns the names of the node's networks, except the first.
func furtherNetworks(ctx context.Context, c *api.Client) (names []string, _ error) {
	all, err := c.Networks(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing the node's networks: %w", err)
	}
	for _, n := range all {
		if !n.First {
			names = append(names, n.Name)
		}
	}
	return names, nil
}

// scryptWorkFactor is the scrypt cost for backup passphrases. Only tests lower it.
var scryptWorkFactor = backup.Work

// encryptBackup streams the node's backup archive to w, encrypted with passphrase. size is the number of bytes
// written.
func encryptBackup(
	ctx context.Context, c *api.Client, w io.Writer, passphrase string, images api.BackupImages,
) (s backup.Summary, size int64, err error) {
	archive, err := c.BackupWith(ctx, images)
	if err != nil {
		return s, 0, err
	}
	defer archive.Close()
	counted := &countingWriter{w: w}
	sealed, err := backup.SealWith(counted, passphrase, scryptWorkFactor)
	if err != nil {
		return s, 0, err
	}
	if s, err = backup.Pass(sealed, archive); err == nil {
		err = sealed.Close()
	}
	return s, counted.n, err
}

type countingWriter struct {
	w io.Writer
	n int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.n += int64(n)
	return n, err
}

// checkWritable returns an error if file is a directory, has no parent directory, or exists and force is false. It
// lets a command fail before prompting or doing any work.
func checkWritable(file string, force bool) error {
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		_, err = os.Stat(filepath.Dir(file))
		return err
	case err != nil:
		return err
	case info.IsDir():
		return fmt.Errorf("%s is a directory: name a file in it", file)
	case !force:
		return fmt.Errorf("%w: %s", errExists, file)
	}
	return nil
}

// writeAtomic creates file with mode 0600 by writing and syncing a temporary file and renaming it. The write callback
// supplies the content. An existing file is an error unless force is true.
func writeAtomic(file string, force bool, write func(io.Writer) error) error {
	f, err := os.CreateTemp(filepath.Dir(file), "."+filepath.Base(file)+"-*") // mode 0600
	if err != nil {
		return err
	}
	err = write(f)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = checkWritable(file, force) // the file may have been created in the meantime
	}
	if err == nil {
		err = os.Rename(f.Name(), file)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return durable.SyncDir(filepath.Dir(file))
}

// backupResult is the JSON output of the backup command.
type backupResult struct {
	File string `json:"file"`
	Size int64  `json:"size"` // file size in bytes
	backup.Summary
	// Networks are the backups of the node's further networks.
	Networks []backupResult `json:"networks,omitempty"`

	further []string          // the names of the further networks
	lost    *health.LostBlobs // what only the previous backup may have
}

func backupView(b backupResult) view {
	v := view{value: b, names: []string{b.File}, rows: append([][]string{{"file", b.File + ", " + units.Bytes(b.Size)}}, backupRows(b.Summary)...)}
	for _, n := range b.Networks {
		v.rows = append(v.rows, []string{"network " + n.Network, n.File + ", " + units.Bytes(n.Size)})
	}
	v.lines = append(v.lines, "Keep the passphrase: without it nobody opens the file.")
	return v
}

func backupRows(s backup.Summary) [][]string {
	images := "not in it"
	if s.Images {
		images = plural(s.Files, "file") + ", " + units.Bytes(s.Total.Bytes)
	}
	if s.WithoutCache {
		images += "; without the cache"
	}
	return [][]string{
		{"keys", "of " + s.Author},
		{"logs", strconv.Itoa(s.Logs)},
		{"entries", strconv.Itoa(s.Entries)},
		{"names", strconv.Itoa(s.Names)},
		{"pins", strconv.Itoa(s.Pins)},
		{"images", images},
		{"also", "statistics, settings, whom you trust"},
	}
}
