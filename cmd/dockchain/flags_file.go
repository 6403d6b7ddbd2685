package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/imagelist"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/upstream"
)

// maxImageFile limits a file of --file, in bytes. Charts with CRDs reach tens of megabytes.
const maxImageFile = 64 << 20

const fileHelp = `--file reads images from a list with one on each line, a compose file, or Kubernetes manifests.
Lines that cannot be resolved are reported, and the command goes on with the others.`

// A namedImage is an image from the command line or from a file.
type namedImage struct {
	name     string
	platform string // that a compose service asks for, or ""
	network  string
	local    bool   // the file says that no registry provides it
	position string // FILE:LINE, or "" for an argument
}

// wrap returns err with the action that failed, the image and its position.
func (img namedImage) wrap(doing string, err error) error {
	err = fmt.Errorf("%s %s: %w", doing, shorten(img.name, 80), err)
	if img.position == "" {
		return err
	}
	return fmt.Errorf("%s: %w", img.position, err)
}

// imageFiles is the value of --file.
type imageFiles []string

func (files *imageFiles) addFlag(cmd *cobra.Command) {
	cmd.Flags().StringArrayVarP((*[]string)(files), "file", "f", nil,
		"`file` with images: a list, a compose file or Kubernetes manifests; - is standard input (repeatable)")
}

// requireImages is the Args function of a command that needs arguments or --file.
func (files *imageFiles) requireImages(cmd *cobra.Command, args []string) error {
	if len(*files) > 0 {
		return nil
	}
	return cobra.MinimumNArgs(1)(cmd, args)
}

// checkNotImageFile returns a usage error if arg was probably meant for the --file of cmd.
func checkNotImageFile(cmd command, arg string) error {
	ext := strings.ToLower(filepath.Ext(arg))
	info, err := os.Stat(arg)
	exists := err == nil && !info.IsDir()
	first, _, hasSlash := strings.Cut(arg, "/")
	isPath := filepath.IsAbs(arg) || first == "." || first == ".."
	switch {
	case !exists && (strings.ContainsAny(arg, ":@") || (hasSlash && !isPath && upstream.IsHost(first))):
		return nil
	case exists && info.Mode().IsRegular() && readLinkFile(arg) != arg: // a saved magnet link
		return nil
	case ext == ".yaml", ext == ".yml":
	case slices.Contains([]string{".json", ".txt", ".list", ".lst"}, ext) && (exists || isPath || !hasSlash):
	case !cmd.readsLocalImages && (arg == "-" || (exists && info.Mode().IsRegular() && isPath && ext != ".torrent")):
	default:
		return nil
	}
	return &usageError{command: cmd.CommandPath(), err: fmt.Errorf(
		"%s looks like a file, not an image; to use the images in it: %s --file %[1]s", arg, cmd.CommandPath())}
}

// withImages calls do with the images in args and files. Whatever the files leave unresolved makes a success partial.
func (g *global) withImages(cmd *cobra.Command, args []string, files imageFiles, do func([]namedImage) error) error {
	var all []namedImage
	for _, arg := range args {
		all = append(all, namedImage{name: arg, network: g.network})
	}
	listed, problems, err := g.readImageFiles(files)
	if err != nil {
		return err
	}
	for _, l := range listed {
		switch isExported := g.commands[cmd].exportsImages && !l.Built; {
		case g.commands[cmd].readsLocalImages:
			l.Platform = ""
		case isExported && l.NeverPulled && !l.IsQualified:
			problems = append(problems, imagelist.Message{Position: l.Position, Text: l.Name +
				" is never pulled, and the file does not name its registry; name it in full, or carry it with docker save"})
			continue
		case l.IsLocal() && !isExported:
			g.ui.note("%s: skipped: %s is built here or never pulled", l.Position, l.Name)
			continue
		}
		img, err := g.resolveListed(cmd, l)
		if err != nil {
			problems = append(problems, imagelist.Message{Position: l.Position, Text: err.Error()})
		} else if !slices.ContainsFunc(all, func(o namedImage) bool { o.position = img.position; return o == img }) {
			all = append(all, img)
		}
	}
	unresolved := errors.Join(problems...)
	if len(all) == 0 {
		return cmp.Or(unresolved, fmt.Errorf("found no image in --file %s", strings.Join(files, ", ")))
	}
	if err = do(all); unresolved == nil {
		return err
	} else if err == nil {
		return fmt.Errorf("%w: %w", errPartial, unresolved)
	}
	return errors.Join(err, unresolved)
}

// resolveListed treats a name from a file as if it were the command's only argument. So each can be in its own network.
func (g *global) resolveListed(cmd *cobra.Command, l imagelist.Image) (namedImage, error) {
	defer func(network string) { g.network = network }(g.network)
	g.network = g.givenNetwork
	args := []string{l.Name}
	if err := checkImageName(l.Name); err != nil {
		return namedImage{}, err
	}
	if err := g.selectNetwork(cmd, args); err != nil {
		return namedImage{}, err
	}
	name, err := g.expandArg(cmd.Context(), g.commands[cmd].argKind(0), args[0])
	if err == nil {
		name, err = resolveTarget(name)
	}
	return namedImage{
		name: name, platform: l.Platform, network: g.network, local: l.IsLocal(), position: l.Position.String(),
	}, err
}

// readImageFiles parses files, and prints what it skips. It fails only if a file cannot be read.
func (g *global) readImageFiles(files imageFiles) (all []imagelist.Image, problems []error, err error) {
	var inputs []imagelist.Input
	for _, path := range files {
		var content []byte
		switch path = g.expandPath(path); {
		case path != "-":
			content, err = readImageFile(path)
		case isTerminal(os.Stdin):
			err = errors.New("standard input is a terminal; pipe the images into the command")
		default:
			path = "standard input"
			content, err = typed.ReadRaw(os.Stdin, maxImageFile)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("reading --file: %w", err)
		}
		if len(bytes.TrimSpace(content)) == 0 { // as after a failed helm template
			problems = append(problems, fmt.Errorf("%s is empty", path))
		}
		inputs = append(inputs, imagelist.Input{Path: path, Content: content})
	}
	found := imagelist.Parse(imagelist.Deps{LookupEnv: g.env, ReadFile: readImageFile}, inputs...)
	for _, m := range found.Skipped {
		g.ui.note("%s: skipped: %s", m.Position, m.Text)
	}
	for _, m := range found.Problems {
		problems = append(problems, m)
	}
	return found.Images, problems, nil
}

func readImageFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, wrapNoFile(err)
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.IsDir() { // Python's users often have a directory called .env
		return nil, causeError{fmt.Errorf("%s is a directory; name each of its files", path), fs.ErrNotExist}
	}
	return typed.ReadRaw(f, maxImageFile)
}
