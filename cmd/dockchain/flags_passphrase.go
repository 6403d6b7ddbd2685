package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/dockchains/dockchain/internal/passphrase"
	"github.com/dockchains/dockchain/internal/typed"
)

var (
	// errNoPassphrase means that no passphrase was supplied and there is no terminal to prompt on.
	errNoPassphrase = errors.New("a passphrase is needed")
	// errWeakPassphrase rejects a backup passphrase that is short enough to guess.
	errWeakPassphrase = errors.New("the passphrase is too short: use at least 8 characters, because it is all that protects your keys")
)

const passphraseEnv = "DOCKCHAIN_PASSPHRASE"

// passphraseSource reads a backup passphrase from --passphrase-file, the environment or the terminal.
type passphraseSource struct{ file string }

func (p *passphraseSource) addFlags(f *pflag.FlagSet) {
	f.StringVar(&p.file, "passphrase-file", "", "`file`: passphrase, on one line")
}

// readNew returns the passphrase for a new backup. It prompts twice if none is configured, and enforces the minimum
// length.
func (p *passphraseSource) readNew(ctx context.Context, g *global) (string, error) {
	text, err := p.readConfigured(g)
	if err == nil && text == "" {
		if text, err = promptPasswordTwice(ctx); err != nil {
			return "", err
		}
	}
	if err == nil && utf8.RuneCountInString(passphrase.Normalize(text)) < 8 {
		err = errWeakPassphrase
	}
	return text, err
}

// readExisting returns the passphrase of an existing backup, prompting if none is configured.
func (p *passphraseSource) readExisting(ctx context.Context, g *global) (string, error) {
	text, err := p.readConfigured(g)
	if err == nil && text == "" {
		return promptPassword(ctx, "Passphrase of the backup: ")
	}
	return text, err
}

// readConfigured returns the passphrase from --passphrase-file or the environment, or "" if neither is set.
func (p *passphraseSource) readConfigured(g *global) (string, error) {
	if p.file == "" {
		text, _ := g.env(passphraseEnv)
		if passphrase.Normalize(text) == "" {
			return "", nil
		}
		return text, nil
	}
	b, err := typed.ReadFile(p.file, 64<<10)
	if err != nil {
		return "", fmt.Errorf("reading the passphrase: %w", wrapNoFile(err))
	}
	text := strings.TrimSuffix(string(b), "\n")
	if text == "" || strings.Contains(text, "\n") {
		return "", fmt.Errorf("reading the passphrase: %w: %s: want only the passphrase, on one line", typed.ErrNotText, p.file)
	}
	if info, err := os.Stat(p.file); err == nil && info.Mode().Perm()&0o044 != 0 {
		g.ui.note("dockchain: others can read %s; to keep it private: chmod 600 %[1]s", p.file)
	}
	return text, nil
}

func promptPasswordTwice(ctx context.Context) (string, error) {
	text, err := promptPassword(ctx, "Passphrase for the backup: ")
	if err != nil {
		return "", err
	}
	again, err := promptPassword(ctx, "Repeat the passphrase: ")
	if err == nil && passphrase.Normalize(again) != passphrase.Normalize(text) {
		err = errors.New("the two passphrases differ; nothing was written")
	}
	return text, err
}

// promptPassword reads a line from /dev/tty without echo, even if stdin is redirected. It restores the terminal if ctx
// is canceled.
func promptPassword(ctx context.Context, question string) (string, error) {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return "", errNoPassphrase
	}
	defer tty.Close()
	fd := int(tty.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return "", errNoPassphrase
	}
	fmt.Fprint(tty, question)
	type answer struct {
		text []byte
		err  error
	}
	answered := make(chan answer, 1)
	go func() {
		text, err := term.ReadPassword(fd)
		answered <- answer{text, err}
	}()
	select {
	case a := <-answered:
		fmt.Fprintln(tty)
		return string(a.text), a.err
	case <-ctx.Done():
		fmt.Fprintln(tty)
		return "", errors.Join(ctx.Err(), term.Restore(fd, before))
	}
}
