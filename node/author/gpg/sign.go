// Package gpg creates OpenPGP signatures by running the user's GnuPG. gpg prompts for the passphrase or PIN with its
// own pinentry, and the key may be on a smartcard. This package never reads private keys.
//
//	signed, err := gpg.Sign(ctx, "6FD2ECE3", file) // gpg --detach-sign -u 6FD2ECE3
//	fault := signed.Check(text, time.Now())
//
// Results are parsed from gpg's status lines (doc/DETAILS in its source), which do not depend on the locale.
package gpg

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger/openpgp"
)

// Errors from running gpg. They are wrapped with gpg's own message.
var (
	ErrNoProgram = errors.New("gpg is not installed")
	ErrNoKey     = errors.New("gpg has no matching private key")
	ErrCancelled = errors.New("the passphrase or PIN was not entered in gpg")
	ErrFailed    = errors.New("gpg could not sign")
)

// Signed is a detached signature, with the public key that made it.
type Signed struct {
	Signature *openpgp.Signature
	Key       *openpgp.Key
}

// Sign runs gpg to create a detached signature of data. key is any value that gpg --local-user accepts.
func Sign(ctx context.Context, key string, data io.Reader) (*Signed, error) {
	if strings.HasPrefix(key, "-") || strings.TrimSpace(key) == "" {
		return nil, fmt.Errorf("%w: %q", ErrNoKey, key)
	}
	out, st, err := run(ctx, data, "--local-user", key, "--detach-sign")
	if err != nil {
		return nil, err
	}
	found, err := openpgp.ReadSignatures(out)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFailed, err)
	}
	if len(found) != 1 {
		return nil, fmt.Errorf("%w: it made %d signatures; see local-user in its gpg.conf", ErrFailed, len(found))
	}
	public, _, err := run(ctx, nil, "--export-options", "export-minimal", "--export", st.signer)
	if err != nil {
		return nil, err
	}
	keys, err := openpgp.ReadKeys(public)
	if err != nil || len(keys) != 1 {
		return nil, fmt.Errorf("%w: reading the public key %s: %w", ErrFailed, st.signer, err)
	}
	return &Signed{found[0], keys[0]}, nil
}

// Check verifies the signature over text. It returns the reason for rejecting it, or nil.
func (s *Signed) Check(text []byte, now time.Time) *openpgp.Fault {
	data := openpgp.Over(s.Signature)
	_, _ = data.Write(text) // never fails
	return s.Key.Check(s.Signature, data, now)
}

// run runs gpg, and returns its standard output and parsed status lines.
func run(ctx context.Context, in io.Reader, args ...string) ([]byte, status, error) {
	program, err := exec.LookPath("gpg")
	if err != nil {
		return nil, status{}, fmt.Errorf("%w: %w", ErrNoProgram, err)
	}
	read, write, err := os.Pipe()
	if err != nil {
		return nil, status{}, err
	}
	defer read.Close()
	var out, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, append([]string{"--no-armor", "--status-fd", "3"}, args...)...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = in, &out, &stderr, []*os.File{write}
	cmd.Env = withTerminal(os.Environ())
	cmd.WaitDelay = time.Second // a spawned gpg-agent may keep the pipes open
	err = cmd.Start()
	_ = write.Close() // gpg has its own copy
	if err != nil {
		return nil, status{}, fmt.Errorf("%w: %w", ErrFailed, err)
	}
	lines := make(chan status, 1)
	go func() { lines <- readStatus(read) }()
	err = cmd.Wait()
	_ = read.SetReadDeadline(time.Now().Add(time.Second)) // gpg-agent may keep this pipe open too
	st := <-lines
	switch {
	case ctx.Err() != nil:
		return nil, st, context.Cause(ctx)
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return nil, st, st.explain(lastMessage(stderr.String(), err))
	}
	return out.Bytes(), st, nil
}

// withTerminal adds GPG_TTY to env if it is unset. pinentry needs it, and many users' shells do not set it.
func withTerminal(env []string) []string {
	if os.Getenv("GPG_TTY") != "" {
		return env
	}
	for _, f := range []string{"/proc/self/fd/0", "/proc/self/fd/2"} {
		name, err := os.Readlink(f)
		if err == nil && (strings.HasPrefix(name, "/dev/pts/") || strings.HasPrefix(name, "/dev/tty")) {
			return append(env, "GPG_TTY="+name)
		}
	}
	return env
}

// lastMessage returns the last line of gpg's standard error, or err's text if there is none.
func lastMessage(stderr string, err error) string {
	lines := strings.Split(strings.TrimSpace(stderr), "\n")
	last := strings.TrimSpace(strings.TrimPrefix(lines[len(lines)-1], "gpg: "))
	if last == "" {
		return err.Error()
	}
	return last
}

// status holds the relevant values from gpg's status lines.
type status struct {
	signer  string // fingerprint of the key that made the signature
	noKey   bool
	failure int // the libgpg-error code with which gpg failed, or 0
}

// Codes of libgpg-error (src/err-codes.h.in).
const (
	codeBadPassphrase  = 11
	codeNoSecretKey    = 17
	codeCancelled      = 99
	codeFullyCancelled = 198
)

func readStatus(r io.Reader) (s status) {
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		words := strings.Fields(lines.Text())
		if len(words) < 2 || words[0] != "[GNUPG:]" {
			continue
		}
		switch last := words[len(words)-1]; words[1] {
		case "SIG_CREATED":
			s.signer = last
		case "INV_SGNR":
			s.noKey = true
		case "FAILURE":
			if code, err := strconv.ParseUint(last, 10, 32); err == nil {
				s.failure = int(code & 0xffff)
			}
		}
	}
	return s
}

func (s status) explain(words string) error {
	is := ErrFailed
	switch {
	case s.noKey || s.failure == codeNoSecretKey:
		is = ErrNoKey
	case s.failure == codeCancelled, s.failure == codeFullyCancelled, s.failure == codeBadPassphrase:
		is = ErrCancelled
	}
	return fmt.Errorf("%w: %s", is, words)
}
