package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

func newReaderKeyCommand(g *global) command {
	var req api.ReaderKeyRequest
	var p proposeFlag
	cmd := &cobra.Command{
		Use:   "reader-key",
		Short: "Announce the key with which you read sealed documents",
		Long: `Make the key with which you read sealed documents, and announce it in your log. Others need it to
seal something for you, or to make you a trustee. It is not your signing key, so dockchain author
rotate leaves it alone. It is the file author/reader.key in the data directory, and backups keep it.`,
		Example: "  dockchain author reader-key",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			req.Way = p.mode()
			return g.appendOrPropose(cmd.Context(), p, "announcing your reader's key", func(ctx context.Context, c *api.Client) (api.Said, error) {
				return c.ReaderKey(ctx, req)
			})
		},
	}
	p.addFlag(cmd)
	cmd.Flags().BoolVar(&req.Replace, "replace", false, "replace a lost key; documents sealed for the old key stay unreadable")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{spinner: true, leavesContent: always})
}

func parseEntryNumber(cmd *cobra.Command, text string) (uint64, error) {
	n, err := strconv.ParseUint(typed.Word(text), 10, 63)
	if err != nil {
		return 0, &usageError{
			err: fmt.Errorf("%s: want the number of an entry, which dockchain show and dockchain ledger log list",
				text),
			command: cmd.CommandPath(),
		}
	}
	return n, nil
}

func newOpenCommand(g *global) command {
	var file string
	cmd := &cobra.Command{
		Use:   "open AUTHOR ENTRY",
		Short: "Read a sealed document",
		Long: `Print a sealed document (dockchain attest --for). It must be for you, or have been disclosed to you.
AUTHOR and ENTRY say where it is in a log, as dockchain show lists it. Reading leaves no record.`,
		Example: `  dockchain open dave 7 > audit.json
  dockchain open dave 7 --sealed audit.age`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := parseEntryNumber(cmd, args[1])
			if err != nil {
				return err
			}
			return g.withData(cmd.Context(), func(c *api.Client) error {
				res, err := c.Open(cmd.Context(), api.OpenRequest{Author: args[0], Entry: n, Sealed: file != ""})
				if err != nil {
					return fmt.Errorf("opening entry %d of %s: %w", n, args[0], err)
				}
				if file != "" {
					return os.WriteFile(file, res.File, 0o600)
				}
				text, err := res.Text()
				if err != nil {
					return err
				}
				g.ui.note("%s, about %s (%s)", oneLine(res.PredicateType), oneLine(res.Name), res.Image)
				return g.ui.print(view{value: res, names: []string{res.Image}, lines: strings.Split(text, "\n"), noWrap: true})
			})
		},
	}
	cmd.Flags().StringVar(&file, "sealed", "", "`file`: save the document still encrypted, in age format; this needs no key")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args: []nameKind{shortAuthor, plainName},
		ids:  idLookup{args: firstArg},
	})
}

type discloseOptions struct {
	to                    []string
	journal, since, until string
	yes                   bool
	proposeFlag
}

func newDiscloseCommand(g *global) command {
	var o discloseOptions
	cmd := &cobra.Command{
		Use:   "disclose [AUTHOR ENTRY] --to PEOPLE",
		Short: "Let more people read a sealed document or journal",
		Long: `Let more people read a sealed document, or some days of a sealed copy of a journal. This cannot be
taken back, so the command asks first. Your log records what you disclosed, and to whom.

A reader hands over the key. A trustee hands over a share of it, and the document opens when enough
trustees have done so for the same person.

A journal has a key for each day (UTC). You disclose every day that the range touches, from
its first minute to its last. Times have the forms that dockchain journal accepts.`,
		Example: `  dockchain disclose me 7 --to carol
  dockchain disclose dave 7 --to all --yes
  dockchain disclose --journal web --since 2026-03-03 --until 2026-03-05 --to carol`,
		Args: cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			req, err := o.request(cmd, g, args)
			if err != nil {
				return err
			}
			return g.withData(cmd.Context(), func(c *api.Client) error {
				if err := runDisclose(cmd.Context(), g, c, o, req); err != nil {
					return fmt.Errorf("disclosing: %w", err)
				}
				return nil
			})
		},
	}
	o.addFlag(cmd)
	f := cmd.Flags()
	f.StringSliceVar(&o.to, "to", nil, "`people`: who can read it from now on, by name or author id; all is everybody")
	f.StringVar(&o.journal, "journal", "", "`host`: disclose days of this author's journal instead of a document")
	f.StringVar(&o.since, "since", "", "`time`: start of the range, with --journal")
	f.StringVar(&o.until, "until", "", "`time`: end of the range (default: now)")
	f.BoolVar(&o.yes, "yes", false, "skip the question")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		nonEmptyFlags: []string{"until"},
		args:          []nameKind{shortAuthor, plainName},
		nameFlags:     []string{"to"},
		ids:           idLookup{args: firstArg},
		leavesContent: func() bool { return cmd.Flags().Changed("to") },
	})
}

func (o discloseOptions) request(cmd *cobra.Command, g *global, args []string) (req api.DiscloseRequest, err error) {
	req = api.DiscloseRequest{Author: o.journal, To: o.to, Way: o.mode()}
	times, err := journalOptions{since: o.since, until: o.until, number: 1}.request(g.ui.now())
	switch req.Since, req.Until = times.Since, times.Until; {
	case err != nil:
	case len(o.to) == 0:
		err = errors.New("--to is missing: who can read it from now on")
	case len(args) == 2 && o.journal+o.since+o.until == "":
		req.Author = args[0]
		req.Entry, err = parseEntryNumber(cmd, args[1])
		return req, err
	case len(args) > 0 || o.journal == "" || req.Since.IsZero():
		err = errors.New("give either AUTHOR and ENTRY, or --journal HOST and --since TIME")
	}
	if err != nil {
		return req, &usageError{err: err, command: cmd.CommandPath()}
	}
	return req, nil
}

func runDisclose(ctx context.Context, g *global, c *api.Client, o discloseOptions, req api.DiscloseRequest) error {
	req.DryRun = true
	res, err := c.Disclose(ctx, req)
	if err != nil {
		return err
	}
	if _, err := g.announceAudience(ctx, c); err != nil {
		return err
	}
	what := fmt.Sprintf("entry %d of %s", req.Entry, req.Author)
	if !res.Since.IsZero() {
		what = fmt.Sprintf("the journal of %s from %s to %s", req.Author, formatTimestamp(res.Since), formatTimestamp(res.Until))
	}
	if res.Need > 0 {
		g.ui.note("With the parts of %s, %s can read %s, for good.", plural(res.Need, "trustee"), recipientsText(res.To), what)
	} else {
		g.ui.note("From now on, %s can read %s, for good.", recipientsText(res.To), what)
	}
	g.ui.note("The audience sees that you disclosed it, and to whom.")
	if !o.yes {
		if err := confirm("Disclose it?", "nothing was disclosed", "dockchain disclose"); err != nil {
			return err
		}
	}
	req.DryRun = false
	if res, err = c.Disclose(ctx, req); err != nil {
		return err
	}
	v := view{value: res}
	for _, said := range res.Entries {
		if said.Proposal != "" {
			return g.saveProposal(o.proposeFlag, said)
		}
		one := statementView(said)
		v.names, v.lines = append(v.names, one.names...), append(v.lines, one.lines...)
	}
	return g.ui.print(v)
}

func recipientsText(names []string) string {
	if len(names) == 0 {
		return "everybody"
	}
	return strings.Join(names, ", ")
}

// sealedLines formats the public metadata of an encrypted attestation: who wrote it, who can read it, who can jointly
// disclose it, and to whom it was disclosed. The by argument names the writer, and entry is the attestation's index in
// the writer's log.
func sealedLines(by string, entry uint64, s *api.Sealed) []string {
	line := fmt.Sprintf("  a sealed document  by %s, entry %d, since %s", by, entry, s.Since.UTC().Format("2006-01-02"))
	if len(s.For) > 0 {
		line += ", for " + recipientsText(s.For)
	}
	lines := []string{line}
	if s.Dated != nil {
		lines = append(lines, "    "+s.Dated.String())
	}
	if len(s.Trustees) > 0 {
		lines = append(lines, fmt.Sprintf("    %d of %s can disclose it", s.Need, recipientsText(s.Trustees)))
	}
	for _, d := range s.Opened {
		did := "opened it for"
		if d.IsPart {
			did = "gave a trustee's part to"
		}
		lines = append(lines, fmt.Sprintf("    %s %s %s, in entry %d", d.By, did, recipientsText(d.To), d.Entry))
	}
	return lines
}
