package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/nodectl"
)

// fingerprintSize is how many bytes of a program are hashed. They include its headers and Go's build ID.
const fingerprintSize = 64 << 10

// errOldProgram means that a restart has not replaced the node's program.
var errOldProgram = errors.New("the node has restarted, but with its old program instead of this one")

// programPath returns the absolute path of this program, which was started under the name arg0. Unlike os.Executable,
// it does not resolve links, because an upgrade may change them. If there is no program, a restart reports that.
func programPath(arg0 string) string {
	resolved, _ := os.Executable()
	path, err := exec.LookPath(arg0)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	named, _ := os.Stat(path)
	own, _ := os.Stat(resolved)
	if err != nil || !os.SameFile(named, own) { // the parent process may pass any name
		return resolved
	}
	return path
}

// ownProgram identifies this program.
func ownProgram() nodectl.Program {
	p := nodectl.Program{Version: version()}
	path, _ := os.Executable() // Open then fails
	f, err := os.Open(path)
	if err != nil {
		return p
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.CopyN(h, f, fingerprintSize); err == nil {
		p.Fingerprint = hex.EncodeToString(h.Sum(nil))
	}
	return p
}

// isOutdated reports whether running is neither the program own nor a later version.
func isOutdated(running, own nodectl.Program) bool {
	if running == own {
		return false
	}
	if !semver.IsValid(running.Version) || !semver.IsValid(own.Version) {
		return true
	}
	order := semver.Compare(running.Version, own.Version)
	hasLocalChanges := semver.Build(running.Version) != "" || semver.Build(own.Version) != "" // +dirty
	return order < 0 || (order == 0 && hasLocalChanges)
}

// checkRestartedProgram returns errOldProgram if the node, which has the sources s, runs an outdated program.
func (g *global) checkRestartedProgram(ctx context.Context, s configSources) error {
	res, err := callProcess(ctx, g.home, nodectl.Request{Op: nodectl.Describe})
	switch {
	case s.service && errors.Is(err, nodectl.ErrUnreachable): // its unit may name another data directory
		return nil
	case err != nil:
		return fmt.Errorf("asking the restarted node for its program: %w", err)
	case !isOutdated(res.Program, ownProgram()):
		return nil
	case s.service:
		return &nameError{errOldProgram, "install the package of this version; " +
			"systemctl cat dockchain shows which program the service starts"}
	case belongsToAnother(g.home):
		return &nameError{errOldProgram, "run the same command as the node's user, without sudo"}
	}
	return &nameError{errOldProgram, "if a container or a service manager starts the node, update the program there; " +
		"otherwise set any secrets that the node was started with, and run: " + s.startAgainCommand(os.Args[0])}
}

// startAgainCommand returns the shell command that stops the node, and starts it with program. It repeats the node's
// file, flags and variables, except for secrets.
func (s configSources) startAgainCommand(program string) string {
	var variables []string
	command := []string{program, "--home", s.home} // adaptHint would turn "dockchain run" into a restart
	run := []string{"run", "--detach"}
	if pathExists(s.File) {
		run = append(run, "--config", s.File)
	}
	for _, k := range s.keys {
		if k.isForCommands() {
			continue
		}
		if value := s.Env[k.envVar()]; value != "" && !k.isSecret(value) {
			variables = append(variables, k.envVar()+"="+quoteArg(value))
		}
		for _, value := range s.Flags[k.flagName()] {
			if !k.isSecret(value) {
				run = append(run, "--"+k.flagName()+"="+value)
			}
		}
	}
	stop := quoteArgs(slices.Concat(command, []string{"stop"}))
	start := quoteArgs(slices.Concat(command, run))
	return stop + " && " + strings.Join(append(variables, start), " ")
}
