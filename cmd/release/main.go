// Command release builds the release artifacts: an archive for each platform, .deb and .rpm packages, the Helm chart
// and SHA256SUMS. The output is reproducible for the same sources and Go version.
//
//	go run ./cmd/release                      # everything, into dist/
//	go run ./cmd/release -only deb -arch arm64 -out /tmp/packages
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/release/internal/licenses"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintf(os.Stderr, "release: %v\n", err)
		os.Exit(1)
	}
}

// options select the artifacts to build.
type options struct {
	out     string   // output directory
	kinds   []string // package formats to build: tar, deb, rpm, chart
	arches  []string // CPU architectures to build for: amd64, arm64, arm
	program string   // prebuilt binary; "" builds from source
	release
}

func run(ctx context.Context, args []string) error {
	var o options
	flags := flag.NewFlagSet("release", flag.ContinueOnError)
	flags.StringVar(&o.out, "out", "dist", "`folder` for the result")
	only := flags.String("only", "tar,deb,rpm,chart", "`kinds` to make")
	arch := flags.String("arch", "amd64,arm64,arm", "`architectures` to make them for")
	flags.StringVar(&o.program, "program", "", "prebuilt `file` to package instead of building; for one Linux architecture")
	flags.StringVar(&o.version, "version", "", "`version`, as v1.2.3 (default: the tag of this commit, else a pseudo-version)")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("%s: only flags are expected; -h lists them", flags.Arg(0))
	}
	var err error
	if o.kinds, err = parseChoices("-only", *only, "tar", "deb", "rpm", "chart"); err != nil {
		return err
	}
	if o.arches, err = parseChoices("-arch", *arch, "amd64", "arm64", "arm"); err != nil {
		return err
	}
	if o.program != "" && len(o.arches) != 1 {
		return errors.New("-program is for one architecture: name it with -arch")
	}
	if o.program != "" {
		if _, err := os.Stat(o.program); err != nil {
			return fmt.Errorf("-program: %w", err)
		}
	}
	if err := o.fillDefaults(ctx); err != nil {
		return err
	}
	return o.make(ctx)
}

// parseChoices splits a comma-separated flag value, and checks that each word is in all.
func parseChoices(flag, list string, all ...string) ([]string, error) {
	words := strings.Split(list, ",")
	for _, word := range words {
		if !slices.Contains(all, word) {
			return nil, fmt.Errorf("%s %s: want one or more of %s", flag, list, strings.Join(all, ","))
		}
	}
	return words, nil
}

// make builds the selected artifacts and prints their paths on stdout.
func (o options) make(ctx context.Context) error {
	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	root, err := sourceRoot()
	if err != nil {
		return err
	}
	var made []string
	if !slices.Equal(o.kinds, []string{"chart"}) {
		if made, err = o.makePackages(ctx, root); err != nil {
			return err
		}
	}
	if slices.Contains(o.kinds, "chart") {
		name, err := o.writeChart(root, o.out)
		if err != nil {
			return fmt.Errorf("packaging the chart: %w", err)
		}
		fmt.Println(filepath.Join(o.out, name))
		made = append(made, name)
	}
	return writeSums(o.out, made)
}

// makePackages builds the artifacts that contain the program from the source tree root, and returns their names.
func (o options) makePackages(ctx context.Context, root string) ([]string, error) {
	work, err := os.MkdirTemp("", "dockchain-release-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	own, err := o.hostProgram(ctx, work)
	if err != nil {
		return nil, err
	}
	docs, err := writeDocFiles(ctx, own, filepath.Join(work, "papers"))
	if err != nil && o.program == "" {
		return nil, err
	} else if err != nil { // an old prebuilt binary may lack these commands
		fmt.Fprintf(os.Stderr, "release: leaving out manual pages and completion: %v\n", err)
	}
	k := packager{root: root, release: o.release}
	if slices.Contains(o.kinds, "deb") || slices.Contains(o.kinds, "rpm") {
		if k.nfpm, err = buildPackager(ctx, root); err != nil {
			return nil, err
		}
	}
	var made []string
	for _, p := range o.platforms() {
		program, err := o.programFor(ctx, p, work)
		if err != nil {
			return nil, err
		}
		thirdParty, err := licenses.Collect(ctx, p.environ(), programPackage)
		if err != nil {
			return nil, err
		}
		files := append(slices.Clip(docs), docFile{licenses.FileName, thirdParty})
		for _, kind := range o.kinds {
			if kind == "chart" || (kind != "tar" && p.os != "linux") {
				continue
			}
			name := fmt.Sprintf("dockchain_%s_%s_%s.%s", strings.TrimPrefix(o.version, "v"), p.os, p.name(), kind)
			if kind == "tar" {
				name += ".gz"
				err = writeArchive(filepath.Join(o.out, name), root, program, files, o.time)
			} else {
				err = k.pack(ctx, filepath.Join(o.out, name), program, files, p)
			}
			if err != nil {
				return nil, fmt.Errorf("making %s: %w", name, err)
			}
			fmt.Println(filepath.Join(o.out, name))
			made = append(made, name)
		}
	}
	return made, nil
}

// platforms returns the build targets that the options select.
func (o options) platforms() (all []platform) {
	for _, p := range platforms {
		archived := o.program == "" && slices.Contains(o.kinds, "tar") // other systems get only archives
		if slices.Contains(o.arches, p.arch) && (p.os == "linux" || archived) {
			all = append(all, p)
		}
	}
	return all
}

// hostProgram returns the path of a dockchain binary that runs on this machine, for generating man pages and
// completions.
func (o options) hostProgram(ctx context.Context, work string) (string, error) {
	own := platform{runtime.GOOS, runtime.GOARCH}
	if o.program != "" && o.arches[0] == own.arch {
		return filepath.Abs(o.program)
	}
	return o.build(ctx, own, work)
}

func (o options) programFor(ctx context.Context, p platform, work string) (string, error) {
	if o.program != "" {
		return filepath.Abs(o.program)
	}
	return o.build(ctx, p, work)
}
