package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/trust/archive"
)

// Errors of "dockchain load". Each selects a different hint for the user.
var (
	errUnsigned         = errors.New("it has no signature")
	errUntrustedSigners = errors.New("nobody you trust has signed it")
	errNoFile           = errors.New("no such file")
)

type loadOptions struct {
	minSignatures string
	keyrings      []string
}

func newLoadCommand(g *global) command {
	var o loadOptions
	cmd := &cobra.Command{
		Use:        "load FILE [SIGNATURE-FILE...]",
		SuggestFor: []string{"import"},
		Short:      "Load an image file into Docker if enough people signed it",
		Long: `Load an image file into Docker if enough people signed it. FILE is an archive of docker save or
dockchain save, compressed or not; - is standard input. Its signatures are detached OpenPGP
signatures. The command finds them beside the file, as FILE.6FD2ECE3.sig or FILE.asc, or together
with it in one tar. They can be made before or after compressing. gpg is not needed.

Signatures of people you trust count (dockchain trust), once per person. The number that is needed
comes from the first of these that applies:
  --min-signatures
  $MIN_SIGNATURES, or the rule for the names in the archive, whichever is larger
  1, if the file has any signatures

A file without signatures and without a rule is loaded as docker load does it. If there are too
few signatures, nothing is loaded and the exit code is 12.`,
		Example: `  dockchain load debian.tar
  dockchain load debian.tar.gz --min-signatures 2
  dockchain load app.tar signatures.asc --keyring release-keys.asc`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			l, err := o.request(cmd, g, args)
			if err != nil {
				return err
			}
			return runLoad(cmd.Context(), g, l, args[0])
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.minSignatures, "min-signatures", "", "`number`: people who must have signed the file; overrides all rules")
	f.StringArrayVar(&o.keyrings, "keyring", nil, "`file`: OpenPGP keys to trust this time; repeatable")
	addLayersFlag(cmd, g)
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:      []nameKind{notAName},
		complete:  offerFiles,
		flagHints: map[string]string{"-i --input": "the file is an argument: dockchain load FILE"},
	})
}

func (o *loadOptions) request(cmd *cobra.Command, g *global, args []string) (l archive.Loading, err error) {
	usage := func(err error) error { return &usageError{err: err, command: cmd.CommandPath()} }
	if cmd.Flags().Changed("min-signatures") {
		if l.Exactly, err = parseSignatureCount(o.minSignatures); err != nil {
			return l, usage(fmt.Errorf("--min-signatures %w", err))
		}
	}
	if text, _ := g.env("MIN_SIGNATURES"); text != "" {
		if l.AtLeast, err = parseSignatureCount(text); err != nil {
			return l, usage(fmt.Errorf("MIN_SIGNATURES=%w", err))
		}
	}
	for _, name := range o.keyrings {
		b, err := os.ReadFile(g.expandPath(name))
		if err != nil {
			return l, fmt.Errorf("reading --keyring: %w", wrapNoFile(err))
		}
		if err := l.TrustKeyring(b); err != nil {
			return l, usage(fmt.Errorf("--keyring %s: %w", name, err))
		}
	}
	for _, name := range args[1:] {
		l.Signatures = append(l.Signatures, g.expandPath(name))
	}
	if args[0] == "-" {
		l.Stream = cmd.InOrStdin()
	} else {
		l.File = g.expandPath(args[0])
	}
	return l, nil
}

func parseSignatureCount(text string) (int, error) {
	n, err := strconv.Atoi(typed.Word(text))
	if err != nil || n < 1 {
		return 0, fmt.Errorf("%s: must be a number, 1 or more", shorten(text, 40))
	}
	return n, nil
}

func runLoad(ctx context.Context, g *global, l archive.Loading, name string) (err error) {
	doing := "loading " + shorten(name, 80)
	for _, file := range append([]string{l.File}, l.Signatures...) {
		if _, err := os.Stat(file); file != "" && err != nil {
			return fmt.Errorf("%s: %w", doing, wrapNoFile(err))
		}
	}
	if pathExists(l.File + "/" + stickFile) {
		return &nameError{fmt.Errorf("%s: it is a stick, and no archive", doing), "import it into your node: dockchain pin oci:" + l.File}
	}
	if l.Trust, err = g.loadTrust(ctx); err != nil {
		return fmt.Errorf("%s: reading the people you trust: %w", doing, err)
	}
	e, err := engine.Open(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", doing, noEngineError{err})
	}
	defer e.Close()
	show, stop := g.ui.progress()
	l.Progress = func(item string, done, total int64) {
		show(api.Progress{Step: "load", Item: item, Done: done, Total: total})
	}
	res, err := archive.Load(ctx, e, l)
	stop()
	if errors.Is(err, archive.ErrTooFew) {
		err = explainTooFewSigners(err, res.Signers)
	}
	if err == nil || errors.Is(err, archive.ErrTooFew) {
		err = errors.Join(g.ui.print(loadedView(res)), err)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", doing, wrapNoFile(err))
	}
	return nil
}

// wrapNoFile marks a file-not-found error as coming from the CLI rather than the node, so that it gets the right hint.
func wrapNoFile(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return causeError{err, errNoFile}
	}
	return err
}

// loadTrust reads trust.toml from the data directory. If the file is unreadable or invalid, it gets the rules from the
// running node.
func (g *global) loadTrust(ctx context.Context) (*people.Trust, error) {
	if g.homeErr != nil {
		return nil, g.homeErr
	}
	text, err := os.ReadFile(filepath.Join(g.home, "trust.toml"))
	if errors.Is(err, fs.ErrNotExist) {
		return &people.Trust{}, nil
	}
	if err == nil {
		var t *people.Trust
		if t, err = people.Read(text); err == nil {
			return t, nil
		}
	}
	// A running node has the last valid version of the file.
	asked := g.withNode(ctx, func(c *api.Client) (err error) { text, err = c.TrustText(ctx); return err })
	if errors.Is(asked, errNotInGroup) {
		return &people.Trust{}, nil // the service's rules do not apply to users outside its group
	}
	if asked != nil && g.useService {
		return nil, asked
	}
	if asked != nil {
		return nil, err
	}
	return people.Read(text)
}

// causeError attaches a sentinel to an error without changing its message. The sentinel selects the hint.
type causeError struct {
	error
	cause error
}

func (e causeError) Unwrap() []error { return []error{e.error, e.cause} }

func explainTooFewSigners(err error, signers []people.Signer) error {
	if !slices.ContainsFunc(signers, func(s people.Signer) bool { return s.Word != people.Missing }) {
		return causeError{err, errUnsigned}
	}
	if !slices.ContainsFunc(signers, func(s people.Signer) bool { return s.Word != people.Missing && s.Word != archive.Unknown }) {
		return causeError{err, errUntrustedSigners}
	}
	return err
}

func loadedView(l archive.Loaded) view {
	v := view{value: l, names: l.Images}
	wide := [2]int{}
	for _, s := range l.Signers {
		wide[0], wide[1] = max(wide[0], len([]rune(s.Word))), max(wide[1], len([]rune(s.Name)))
	}
	for _, s := range l.Signers {
		v.lines = append(v.lines, strings.TrimRight(fmt.Sprintf("%-*s  %-*s  %s", wide[0], s.Word, wide[1], s.Name, s.Why), " "))
	}
	v.lines = append(v.lines, l.Said...)
	return v
}
