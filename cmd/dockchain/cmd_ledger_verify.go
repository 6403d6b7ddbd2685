package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// errBadProof means that a proof failed verification.
var errBadProof = errors.New("the proof does not hold")

type verifyProofOptions struct {
	roots, headers string // files with trusted timestamp CAs and Bitcoin headers
	trust, policy  string
	stdin          io.Reader
}

func newLedgerVerifyCommand(g *global) command {
	var o verifyProofOptions
	cmd := &cobra.Command{
		Use:   "verify FILE [IMAGE]",
		Short: "Check a proof offline",
		Long: `Check a proof offline, without a node. FILE is the output of dockchain ledger prove in the
format dockchain or tlog; - is standard input. If the proof is invalid or shows that the release is
revoked, the exit code is 12. A proof cannot show what an author said after its checkpoint. Its
dates mean "not later than", never "not earlier".

IMAGE is the image that you have, as an OCI layout or an archive. It is checked as by dockchain
verify, with the signatures in the proof. If it has several images, IMAGE:NAME checks only that
one. If the proof is stored beside the image, IMAGE alone is enough.

The people and rules in trust.toml of the data directory decide whose signatures the image needs
(dockchain trust), for every name under which it would load. If signatures are missing, the exit
code is 12 as well.`,
		Example: `  dockchain ledger verify debian.proof
  dockchain ledger verify debian.proof debian.tar
  dockchain ledger verify oci:./debian --trust ./trust.toml
  dockchain ledger verify debian.proof -o json`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.stdin = cmd.InOrStdin()
			by, err := o.loadPolicies(cmd.Context(), g, cmd.Flags().Changed("witness-policy"))
			if err != nil {
				return fmt.Errorf("reading the people you trust: %w", err)
			}
			if err := runLedgerVerify(cmd.Context(), g, o.stdin, by, args); err != nil {
				return fmt.Errorf("checking %s: %w", args[0], err)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&o.trust, "trust", "", "`file`: people and rules to use (default: trust.toml in the data directory)")
	cmd.Flags().StringVar(&o.policy, "witness-policy", "", "`file`: witness policy (dockchain witness --help)")
	addSetting(cmd.Flags(), "timestamp-ca", &o.roots)
	addSetting(cmd.Flags(), "bitcoin-headers", &o.headers)
	bindSettings(cmd.Flags(), "witness-policy")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{notAName, shortAuthor},
		complete: offerFiles,
		spinner:  true,
	})
}

// loadPolicies loads the trust rules, timestamp roots and witness policy for verifying proofs. An unreadable witness
// policy is an error only if policyNamed is true, that is, if it was given as a flag.
func (o verifyProofOptions) loadPolicies(ctx context.Context, g *global, policyNamed bool) (by authorlog.Checking, err error) {
	by.Now = time.Now()
	by.Dates = &dated.Trust{}
	if *by.Dates, err = authorlog.OpenDateTrust(o.roots, o.headers); err != nil {
		return by, err
	}
	name := o.trust
	var text []byte
	switch {
	case name == "" && g.useService:
		if by.Trust, err = g.loadTrust(ctx); err != nil {
			return by, err
		}
	case name == "" && g.homeErr == nil:
		name = filepath.Join(g.home, "trust.toml")
	}
	if name != "" {
		text, err = loadFile(o.stdin, name, api.MaxTrustFile)
	}
	switch {
	case name == "" || (o.trust == "" && errors.Is(err, fs.ErrNotExist)):
	case err != nil:
		return by, err
	default:
		if by.Trust, err = people.Read(text); err != nil {
			return by, fmt.Errorf("%s: %w", name, err)
		}
	}
	if o.policy == "" {
		return by, nil
	}
	by.Policy, err = loadPolicy(o.stdin, o.policy)
	if err != nil && !policyNamed {
		by.Policy, err = "", nil // the node's policy is optional: it only supplies witness names
	}
	return by, err
}

func runLedgerVerify(ctx context.Context, g *global, stdin io.Reader, by authorlog.Checking, args []string) error {
	if len(args) == 1 && isImage(args[0]) {
		return verifyAttached(ctx, g, by, args[0])
	}
	proof, err := readProof(stdin, args[0])
	if err != nil {
		return err
	}
	res, err := authorlog.CheckSignatures(proof, by)
	if err != nil {
		return explainFile(args[0], proof, classifyProofError(err))
	}
	if len(args) == 2 {
		return verifyImage(ctx, g, by, args[1], proof)
	}
	return g.printProof(res)
}

// classifyProofError wraps err in errBadProof, unless it has a more specific cause.
func classifyProofError(err error) error {
	if errors.Is(err, api.ErrNoProof) || errors.Is(err, policy.ErrMalformed) || errors.Is(err, trustpolicy.ErrOtherImage) {
		return err
	}
	return fmt.Errorf("%w: %w", errBadProof, err)
}

// printProof prints a verified proof. It returns an error if the user's trust rules reject the image.
func (g *global) printProof(res authorlog.CheckedSignatures) error {
	v := signaturesView(res)
	if res.Kind != api.ProofSignatures {
		v = checkedView(*res.Release)
	}
	if res.Rule != nil && res.Rule.OK {
		v.lines = append(v.lines, res.Rule.Text)
	}
	if err := g.ui.print(v); err != nil {
		return err
	}
	hasOnlyRelease := res.Release != nil && len(res.Signatures) == 1
	if hasOnlyRelease && res.Kind == api.ProofEntry {
		g.ui.note("this proof does not show whether the release was revoked; dockchain verify asks for the author's log")
	}
	err := res.Refusal()
	if err != nil && hasOnlyRelease && res.Signatures[0].State == people.Good {
		g.ui.note("the proof has only the publisher's signature; to include those of others: dockchain ledger prove TARGET --signatures")
	}
	return err
}

// readProof reads a proof file, stopping just past the maximum proof size.
func readProof(stdin io.Reader, name string) ([]byte, error) {
	return loadFile(stdin, name, authorlog.MaxSignaturesFile)
}

// loadFile reads up to max+1 bytes of a file, so that the caller can detect oversized input. "-" means stdin.
func loadFile(stdin io.Reader, name string, max int64) ([]byte, error) {
	in, err := openFile(stdin, name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return io.ReadAll(io.LimitReader(in, max+1))
}

// explainFile returns err, the result of parsing the named file. If content is an error page or a similar mistake, the
// message says so instead. It then names the file, as it does for a wrong encoding.
func explainFile(name string, content []byte, err error) error {
	if err == nil || (filetype.Detect(content) == "" && !errors.Is(err, typed.ErrNotText)) {
		return err
	}
	return fmt.Errorf("reading %s: %w", name, filetype.Explain(content, err))
}

// openFile opens the named file for reading, or returns stdin if name is "-".
func openFile(stdin io.Reader, name string) (io.ReadCloser, error) {
	if name == "-" {
		return io.NopCloser(stdin), nil
	}
	return os.Open(name)
}

func checkedView(p authorlog.CheckedProof) view {
	says := "the proof holds: the entry is in the log of its author"
	if p.Kind == api.ProofLatest {
		says = "the proof holds: this is the latest release of its tag, and not revoked"
	}
	v := view{value: p, names: []string{p.Ref}, rows: entryRows(p.Entry), lines: append(dateLines(p.Dates, p.NotDated), says)}
	if p.Ref == "" {
		v.names = []string{p.Entry.Author}
	} else {
		v.rows = append(v.rows, []string{"image", p.Ref}, []string{"digest", p.Digest}, []string{"infohash", p.Infohash})
	}
	v.rows = append(v.rows, []string{"log", p.Origin}, []string{"size", fmt.Sprintf("%d, root %s", p.Size, p.Root)})
	for _, w := range p.Witnesses {
		v.rows = append(v.rows, []string{"seen by", fmt.Sprintf("%s at %s", w.Name, w.Time.Format(time.RFC3339))})
	}
	return v
}

// signaturesOutput is the JSON output for a proof of signatures. It also has the fields of the output for a proof by
// tag, so that a script finds the release in the same place, however it was named.
type signaturesOutput struct {
	authorlog.CheckedSignatures
	releaseFields
}

// releaseFields embeds the release one level deeper, so that its kind and digest yield to those of the whole proof.
type releaseFields struct{ *authorlog.CheckedProof }

func signaturesView(c authorlog.CheckedSignatures) view {
	out := signaturesOutput{c, releaseFields{c.Release}}
	v := view{value: out, names: []string{c.Repository + "@" + c.Digest}, header: []string{"STATE", "WHO", "SIGNED IN", "NOTE"}}
	for _, s := range c.Signatures {
		note := []string{}
		if s.Why != "" {
			note = append(note, s.Why)
		}
		note = append(note, dateLines(s.Dates, s.NotDated)...)
		for _, w := range s.Witnesses {
			note = append(note, fmt.Sprintf("seen by %s at %s", w.Name, w.Time.Format(time.RFC3339)))
		}
		v.rows = append(v.rows, []string{s.State, s.Name, fmt.Sprintf("entry %d of %d", s.Entry, s.Size), strings.Join(note, ", ")})
	}
	says := "the proof holds, for " + c.Repository + "@" + c.Digest
	if c.Release != nil {
		says = "the proof holds, for " + c.Release.Ref + ", which is " + c.Digest
	}
	v.lines = []string{says}
	return v
}

// isImage reports whether name is an OCI layout or an image archive, rather than a proof file.
func isImage(name string) bool {
	name = withDockerScheme(name)
	for _, kind := range pathTransports() {
		if len(name) > len(kind) && name[len(kind)] == ':' && strings.EqualFold(name[:len(kind)], kind) {
			return true
		}
	}
	_, path, _, ok := splitPath(name)
	if !ok && !pathExists(path) {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	if fi, err := f.Stat(); err != nil || fi.IsDir() {
		return err == nil
	}
	head := make([]byte, 512)
	n, _ := io.ReadFull(f, head) // a short read is handled below
	head = head[:n]
	for _, begin := range []string{"\x1f\x8b", "\x28\xb5\x2f\xfd", "\xfd7zXZ", "BZh"} {
		if bytes.HasPrefix(head, []byte(begin)) {
			return true
		}
	}
	return n == 512 && bytes.HasPrefix(head[257:], []byte("ustar"))
}
