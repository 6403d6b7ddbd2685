package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	containerdplatforms "github.com/containerd/platforms"
	v1 "github.com/google/go-containerregistry/pkg/v1"
)

const (
	modulePath     = "github.com/dockchains/dockchain"
	programPackage = modulePath + "/cmd/dockchain"
	sidecarPackage = programPackage + "-sidecar"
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
	out := flags.String("out", "", "`directory` of the layout, which is replaced (default: image, or none with -push)")
	push := flags.String("push", "", "`name` to push the image to with your Docker login, such as registry.example/dockchain:1")
	var wanted []string
	flags.Func("platform", "`list` of platforms, such as linux/amd64,linux/arm64 (default: all)", func(s string) error {
		names, err := parsePlatforms(s)
		wanted = append(wanted, names...)
		return err
	})
	version := flags.String("version", "", "`version` for the labels and the built program (default: from git)")
	given := map[string]string{}
	flags.Func("program", "`OS/ARCH=FILE`: a program that is already built, such as linux/amd64=dockchain; "+
		"repeatable. Other platforms are then built only with -platform", func(s string) error {
		platform, file, ok := strings.Cut(s, "=")
		if !ok || file == "" {
			return fmt.Errorf("want OS/ARCH=FILE")
		}
		names, err := parsePlatforms(platform)
		for _, name := range names {
			given[name] = file
		}
		return err
	})
	_ = flags.Parse(args) // exits on error
	if flags.NArg() > 0 {
		return fmt.Errorf("%q is not a flag; -help lists them", flags.Arg(0))
	}
	for _, name := range wanted {
		if _, ok := given[name]; !ok {
			given[name] = ""
		}
	}
	var to *target
	if *push != "" {
		var err error
		if to, err = openTarget(*push); err != nil {
			return err
		}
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
	programs, err := buildPrograms(ctx, dir, *version, given)
	if err != nil {
		return err
	}
	if *out == "" && to != nil {
		*out = filepath.Join(dir, "image")
	}
	*out = cmp.Or(*out, "image")
	release := release{version: *version, created: made, programs: programs}
	digest, err := release.write(*out)
	if err != nil {
		return fmt.Errorf("writing %s: %w", *out, err)
	}
	if to == nil {
		fmt.Println(digest)
		return nil
	}
	if err := to.push(ctx, *out, digest); err != nil {
		return fmt.Errorf("pushing %s: %w", *push, err)
	}
	fmt.Println(to.installCommand(digest))
	return nil
}

func platformName(p v1.Platform) string { return p.OS + "/" + p.Architecture }

// parsePlatforms returns the names of the platforms in a list such as "linux/amd64, arm64, linux/arm/v7".
func parsePlatforms(list string) (names []string, _ error) {
	for text := range strings.SplitSeq(list, ",") {
		p, err := containerdplatforms.Parse("linux/" + strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "linux/"))
		p = containerdplatforms.Normalize(p)
		matches := func(known v1.Platform) bool {
			return known.Architecture == p.Architecture && known.Variant == p.Variant
		}
		if err != nil || !slices.ContainsFunc(platforms, matches) {
			return nil, fmt.Errorf("%q is not one of %s", text, platformNames())
		}
		names = append(names, "linux/"+p.Architecture)
	}
	return names, nil
}

func platformNames() string {
	var names []string
	for _, p := range platforms {
		names = append(names, platformName(p))
	}
	return strings.Join(names, ", ")
}

// buildPrograms compiles the image's programs into dir. given maps the wanted platforms to existing dockchain binaries,
// or to "". If it is empty, all platforms are built.
func buildPrograms(ctx context.Context, dir, version string, given map[string]string) (programs []program, err error) {
	for _, platform := range platforms { // a fixed order, independent of the flags
		p := program{platform: platform, file: given[platformName(platform)]}
		if _, wanted := given[platformName(platform)]; !wanted && len(given) > 0 {
			continue
		}
		if p.file == "" {
			fmt.Fprintf(os.Stderr, "building for %s: the first time this takes minutes\n", platformName(platform))
			if p.file, err = build(ctx, dir, platform, programPackage, version); err != nil {
				return nil, err
			}
		}
		if p.sidecar, err = build(ctx, dir, platform, sidecarPackage, version); err != nil {
			return nil, err
		}
		if p.licenses, err = licenseEntries(ctx, platform); err != nil {
			return nil, err
		}
		programs = append(programs, p)
	}
	return programs, nil
}

// build compiles a package of this module to a static, stripped binary in dir, and returns its path.
func build(ctx context.Context, dir string, p v1.Platform, pkg, version string) (string, error) {
	file := filepath.Join(dir, filepath.Base(pkg)+"-"+p.Architecture)
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=auto",
		"-ldflags=-s -w -X main.stamped="+version, "-o", file, pkg)
	cmd.Env = environ(p)
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("building %s for %s: %w", pkg, platformName(p), err)
	}
	return file, nil
}

// environ returns the environment for building for p.
func environ(p v1.Platform) []string {
	return append(os.Environ(),
		"CGO_ENABLED=0", "GOOS="+p.OS, "GOARCH="+p.Architecture, "GOARM="+strings.TrimPrefix(p.Variant, "v"))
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
