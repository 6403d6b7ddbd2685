package setup

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"context"
)

// validateTimeout limits each run of dockerd or containerd to validate a file.
const validateTimeout = 20 * time.Second

// validator is a dockerd or containerd command that checks a configuration file without applying it.
type validator struct {
	program      string
	args         []string // command-line arguments that precede the path of the file to check
	trailingArgs []string
	// requiredHelp must appear in the program's --help. A version without that option might start the daemon instead.
	requiredHelp string
}

// validatorFor returns the validator for f, based on its editor. It returns false if there is none.
func validatorFor(f File) (validator, bool) {
	switch f.editor.(type) {
	case mirrorsEditor, driverEditor:
		return validator{program: "dockerd", args: []string{"--validate", "--config-file"}, requiredHelp: "--validate"}, true
	case configPathEditor, namedBlock:
		return validator{program: "containerd", args: []string{"--config"}, trailingArgs: []string{"config", "dump"}, requiredHelp: "config"}, true
	}
	return validator{}, false
}

// validate checks the new content of f by running dockerd or containerd on it. A rejection is ignored if the program
// also rejects the current content, since it is then not the binary that uses the file.
func (p Plan) validate(f File) error {
	c, ok := validatorFor(f)
	if !ok || p.lookPath == nil || (f.Action != Create && f.Action != Change) {
		return nil
	}
	path, err := p.lookPath(c.program)
	if err != nil {
		return nil
	}
	if help, _ := run(path, "--help"); !bytes.Contains(help, []byte(c.requiredHelp)) {
		return nil
	}
	no := c.validate(path, f.Path, f.after)
	if no == nil || (f.current != nil && c.validate(path, f.Path, f.current) != nil) {
		return nil
	}
	return fmt.Errorf("%s: %w: %w", f.Path, ErrWouldFail, no)
}

// validate runs program on a temporary file containing text, the new content for path. It returns an error if program
// rejects it. The temporary file is placed next to path, so that relative imports resolve.
func (c validator) validate(program, path string, text []byte) (err error) {
	dir := filepath.Dir(path)
	if _, err := os.Stat(dir); err != nil {
		dir = ""
	}
	f, err := os.CreateTemp(dir, ".dockchain-*")
	if err != nil {
		return nil // the real write will report the error
	}
	defer func() { err = errors.Join(err, os.Remove(f.Name())) }()
	if _, err := f.Write(text); err != nil {
		return errors.Join(err, f.Close())
	}
	if err := f.Close(); err != nil {
		return err
	}
	out, err := run(program, append(append(c.args, f.Name()), c.trailingArgs...)...)
	if err != nil {
		return fmt.Errorf("%s says: %s", c.program, lastLine(out, err))
	}
	return nil
}

func run(program string, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), validateTimeout)
	defer cancel()
	return exec.CommandContext(ctx, program, args...).CombinedOutput()
}

func lastLine(out []byte, err error) string {
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if last := lines[len(lines)-1]; last != "" {
		return last
	}
	return err.Error()
}
