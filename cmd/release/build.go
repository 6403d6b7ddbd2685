package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

const programPackage = "github.com/dockchains/dockchain/cmd/dockchain"

// platform is a GOOS/GOARCH build target.
type platform struct{ os, arch string }

// platforms are the targets for which binaries are released.
var platforms = []platform{{"linux", "amd64"}, {"linux", "arm64"}, {"linux", "arm"}, {"darwin", "amd64"}, {"darwin", "arm64"}}

// name returns the architecture as spelled in release file names.
func (p platform) name() string {
	if p.arch == "arm" {
		return "armv7"
	}
	return p.arch
}

// environ returns the environment for building for p. It overrides user settings that would change the binary.
func (p platform) environ() []string {
	return append(os.Environ(), "GOOS="+p.os, "GOARCH="+p.arch, "GOARM=7", "GOAMD64=v1", "GOARM64=v8.0", "CGO_ENABLED=0", "GOFLAGS=", "GOEXPERIMENT=")
}

// release holds the version and timestamp shared by all artifacts.
type release struct {
	version string    // the release version, such as v1.2.3
	time    time.Time // modification time of all packed files
}

// fillDefaults sets the time from SOURCE_DATE_EPOCH or the last commit, and derives the version from git if it is
// empty.
func (r *release) fillDefaults(ctx context.Context) error {
	if r.version != "" && (!semver.IsValid(r.version) || semver.Canonical(r.version) != strings.TrimSuffix(r.version, semver.Build(r.version))) {
		return fmt.Errorf("-version %s: want one such as v1.2.3", r.version)
	}
	epoch, given := os.LookupEnv("SOURCE_DATE_EPOCH")
	if !given {
		var err error
		if epoch, err = git(ctx, "log", "-1", "--format=%ct"); err != nil {
			return fmt.Errorf("finding the time of the sources: %w; set it with SOURCE_DATE_EPOCH", err)
		}
	}
	seconds, err := strconv.ParseInt(epoch, 10, 64)
	if err != nil {
		return fmt.Errorf("SOURCE_DATE_EPOCH: %w", err)
	}
	r.time = time.Unix(seconds, 0).UTC()
	if r.version != "" {
		return nil
	}
	tags, err := git(ctx, "tag", "--points-at", "HEAD", "--list", "v*")
	if err != nil {
		return fmt.Errorf("finding the version: %w; set it with -version", err)
	}
	for tag := range strings.FieldsSeq(tags) {
		if semver.IsValid(tag) && semver.Compare(tag, cmp.Or(r.version, "v0.0.0-0")) > 0 {
			r.version = tag
		}
	}
	if r.version == "" {
		commit, err := git(ctx, "rev-parse", "--short=12", "HEAD")
		if err != nil {
			return err
		}
		r.version = module.PseudoVersion("v0", "", r.time, commit)
	}
	if changed, err := git(ctx, "status", "--porcelain"); err != nil {
		return err
	} else if changed != "" {
		r.version += "+dirty"
	}
	return nil
}

func git(ctx context.Context, args ...string) (string, error) {
	out, err := output(exec.CommandContext(ctx, "git", args...))
	return strings.TrimSpace(out), err
}

// output runs cmd and returns its stdout. The error includes stderr.
func output(cmd *exec.Cmd) (string, error) {
	var said strings.Builder
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(cmd.Args, " "), err, strings.TrimSpace(said.String()))
	}
	return string(out), nil
}

// build compiles a static binary for p below work, unless it already exists, and returns its path.
func (r release) build(ctx context.Context, p platform, work string) (string, error) {
	file := filepath.Join(work, p.os+"-"+p.arch, "dockchain")
	if _, err := os.Stat(file); err == nil {
		return file, nil
	}
	fmt.Fprintf(os.Stderr, "building for %s/%s: the first time this takes minutes\n", p.os, p.arch)
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false",
		"-ldflags", "-s -w -X main.stamped="+r.version, "-o", file, programPackage)
	cmd.Env = p.environ()
	_, err := output(cmd)
	return file, err
}
