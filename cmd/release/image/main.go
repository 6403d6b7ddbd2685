package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

// platforms are the targets for which the image is built.
var platforms = []v1.Platform{
	{OS: "linux", Architecture: "amd64"},
	{OS: "linux", Architecture: "arm64"},
	{OS: "linux", Architecture: "arm", Variant: "v7"},
}

func run(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("image", flag.ExitOnError)
	out := flags.String("out", "image", "`directory` of the layout; an existing layout is replaced")
	version := flags.String("version", "", "version that the labels name (default: that of the program)")
	given := map[string]string{}
	flags.Func("program", "`OS/ARCH=FILE`: a program that is already built, such as linux/amd64=dockchain; "+
		"repeatable. Without this flag, all are built", func(s string) error {
		platform, file, ok := strings.Cut(s, "=")
		if !ok || file == "" {
			return fmt.Errorf("want OS/ARCH=FILE")
		}
		if _, ok := parsePlatform(platform); !ok {
			return fmt.Errorf("want one of %s", platformNames())
		}
		given[platform] = file
		return nil
	})
	_ = flags.Parse(args) // exits on error
	if flags.NArg() > 0 {
		return fmt.Errorf("%q is not a flag; -help lists them", flags.Arg(0))
	}
	made, err := sourceDate(ctx)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "dockchain-image-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	programs, err := buildPrograms(ctx, dir, given)
	if err != nil {
		return err
	}
	release := release{version: *version, created: made, programs: programs}
	digest, err := release.write(*out)
	if err != nil {
		return fmt.Errorf("writing %s: %w", *out, err)
	}
	fmt.Println(digest)
	return nil
}

func platformName(p v1.Platform) string { return p.OS + "/" + p.Architecture }

func parsePlatform(name string) (v1.Platform, bool) {
	for _, p := range platforms {
		if platformName(p) == name {
			return p, true
		}
	}
	return v1.Platform{}, false
}

func platformNames() string {
	var names []string
	for _, p := range platforms {
		names = append(names, platformName(p))
	}
	return strings.Join(names, ", ")
}

// buildPrograms compiles the image's programs into dir. If given has dockchain binaries by platform, it compiles only
// the sidecars for those.
func buildPrograms(ctx context.Context, dir string, given map[string]string) (programs []program, err error) {
	for _, platform := range platforms { // a fixed order, independent of the flags
		p := program{platform: platform, file: given[platformName(platform)]}
		if p.file == "" && len(given) > 0 {
			continue
		}
		if p.file == "" {
			fmt.Fprintf(os.Stderr, "building for %s: the first time this takes minutes\n", platformName(platform))
			if p.file, err = build(ctx, dir, platform, "cmd/dockchain"); err != nil {
				return nil, err
			}
		}
		if p.sidecar, err = build(ctx, dir, platform, "cmd/dockchain/internal/sidecar"); err != nil {
			return nil, err
		}
		programs = append(programs, p)
	}
	return programs, nil
}

// build compiles a package of this module to a static, stripped binary in dir, and returns its path.
func build(ctx context.Context, dir string, p v1.Platform, pkg string) (string, error) {
	file := filepath.Join(dir, filepath.Base(pkg)+"-"+p.Architecture)
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=auto", "-ldflags=-s -w", "-o", file,
		"github.com/dockchains/dockchain/"+pkg)
	cmd.Env = append(os.Environ(),
		"CGO_ENABLED=0", "GOOS="+p.OS, "GOARCH="+p.Architecture, "GOARM="+strings.TrimPrefix(p.Variant, "v"))
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("building %s for %s: %w", pkg, platformName(p), err)
	}
	return file, nil
}

// sourceDate returns the image's creation time: SOURCE_DATE_EPOCH
// (https://reproducible-builds.org/specs/source-date-epoch), or else the commit time.
func sourceDate(ctx context.Context) (time.Time, error) {
	seconds, from := os.Getenv("SOURCE_DATE_EPOCH"), "SOURCE_DATE_EPOCH"
	if seconds == "" {
		out, err := exec.CommandContext(ctx, "git", "log", "-1", "--format=%ct").Output()
		if err != nil {
			return time.Time{}, fmt.Errorf("asking git for the date of the commit: %w; outside of a clone set SOURCE_DATE_EPOCH", err)
		}
		seconds, from = strings.TrimSpace(string(out)), "the commit's date"
	}
	n, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("%s is not a number of seconds: %q", from, seconds)
	}
	return time.Unix(n, 0).UTC(), nil
}
