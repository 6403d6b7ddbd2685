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

// validateTimeout bounds how long a client's program may look at a file.
const validateTimeout = 20 * time.Second

// validator is a client's own program that reads a configuration file without acting by it.
type validator struct {
	program      string
	args         []string // before the path of the file
	trailingArgs []string
	// requiredHelp is what the program's help must name, for it would start otherwise.
	requiredHelp string
}

// validatorFor is the program that reads a file, by the kind of change.
func validatorFor(f File) (validator, bool) {
	switch f.editor.(type) {
	case mirrorsEditor:
		return validator{program: "dockerd", args: []string{"--validate", "--config-file"}, requiredHelp: "--validate"}, true
	case configPathEditor:
		return validator{program: "containerd", args: []string{"--config"}, trailingArgs: []string{"config", "dump"}, requiredHelp: "config"}, true
	}
	return validator{}, false
}

// validate has a client's program read a file as it will be. Its no counts if it says yes
// to the file as it is: else it is not the program that reads it.
func (p Plan) validate(f File) error {
	c, ok := validatorFor(f)
	if !ok || p.lookPath == nil || f.Action != Create && f.Action != Change {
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
	if no == nil || f.current != nil && c.validate(path, f.Path, f.current) != nil {
		return nil
	}
	return fmt.Errorf("%s: %w: %w", f.Path, ErrWouldFail, no)
}

// validate gives what a program says against a text, which it gets in the folder where the
// text will be: imports are named from there.
func (c validator) validate(program, path string, text []byte) (err error) {
	dir := filepath.Dir(path)
	if _, err := os.Stat(dir); err != nil {
		dir = ""
	}
	f, err := os.CreateTemp(dir, ".dockchain-*")
	if err != nil {
		return nil // the change itself will tell why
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
