package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
)

func newManCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "man DIR",
		Short: "Write the manual pages into a directory",
		Long: `Write the manual pages into a directory: man1 for commands, man7 for help topics. Packages already
include them.`,
		Example: `  dockchain man ~/.local/share/man`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := writeManual(cmd.Root(), args[0])
			if err != nil {
				return err
			}
			return g.ui.print(view{
				value: struct {
					Directory string `json:"directory"`
					Pages     int    `json:"pages"`
				}{args[0], n},
				names: []string{args[0]},
				lines: []string{fmt.Sprintf("%d pages are in %s", n, args[0])},
			})
		},
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args: []nameKind{notAName}, complete: offerFiles, allowsBadConfig: true,
	})
}

// writeManual writes a man page under dir for c and for each command and help topic below it. n is the number of
// pages.
func writeManual(c *cobra.Command, dir string) (n int, err error) {
	section := manSection(c)
	folder := filepath.Join(dir, "man"+section)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return 0, err
	}
	if err := os.WriteFile(filepath.Join(folder, manName(c)+"."+section), []byte(manPage(c)), 0o644); err != nil {
		return 0, err
	}
	n = 1
	for _, sub := range manChildren(c) {
		more, err := writeManual(sub, dir)
		if err != nil {
			return 0, err
		}
		n += more
	}
	return n, nil
}

// manChildren returns the visible subcommands and help topics of c.
func manChildren(c *cobra.Command) (subs []*cobra.Command) {
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() || (sub.IsAdditionalHelpTopicCommand() && !sub.Hidden && sub.Name() != "help" && sub.Name() != allTopic) {
			subs = append(subs, sub)
		}
	}
	return subs
}

// manSection returns the man page section for c: "1" for a command, and "7" for a help topic.
func manSection(c *cobra.Command) string {
	if c.HasParent() && c.IsAdditionalHelpTopicCommand() {
		return "7"
	}
	return "1"
}

func manName(c *cobra.Command) string { return strings.ReplaceAll(c.CommandPath(), " ", "-") }

// manPage renders the help of c in man(7) format. The page has no date, so that the output is reproducible.
func manPage(c *cobra.Command) string {
	var b strings.Builder
	heading := func(title string) { fmt.Fprintf(&b, ".SH %s\n", escapeRoff(strings.ToUpper(title))) }
	section := manSection(c)
	fmt.Fprintf(&b, ".TH %s %s \"\" \"dockchain %s\" \"dockchain\"\n", escapeRoff(strings.ToUpper(manName(c))), section, escapeRoff(version()))
	heading("Name")
	fmt.Fprintf(&b, "%s \\- %s\n", escapeRoff(manName(c)), escapeRoff(c.Short))
	if section == "1" {
		heading("Synopsis")
		b.WriteString(roffVerbatim(strings.Join(synopsis(c), "\n")))
	}
	heading("Description")
	if c.Long == "" {
		b.WriteString(escapeRoff(c.Short) + ".\n")
	}
	for _, paragraph := range strings.Split(c.Long, "\n\n") {
		b.WriteString(".PP\n")
		if strings.Contains("\n"+paragraph, "\n ") { // a table or a command
			b.WriteString(roffVerbatim(paragraph))
		} else {
			b.WriteString(escapeRoff(paragraph) + "\n")
		}
	}
	if section == "1" {
		lists := append(append(commandSections(c), flagSections(c)...), globalFlags(c))
		for _, l := range lists {
			if len(l.rows) == 0 {
				continue
			}
			heading(l.title)
			for _, r := range l.rows {
				fmt.Fprintf(&b, ".TP\n.B %s\n%s\n", escapeRoff(r.name), escapeRoff(r.text))
			}
		}
	}
	if c.Example != "" {
		heading("Examples")
		b.WriteString(roffVerbatim(c.Example))
	}
	if also := manSeeAlso(c); len(also) > 0 {
		heading("See also")
		b.WriteString(escapeRoff(strings.Join(also, ", ")) + "\n")
	}
	return b.String()
}

// manSeeAlso returns the SEE ALSO entries for c: its parent and its children.
func manSeeAlso(c *cobra.Command) (names []string) {
	if c.HasParent() {
		names = append(names, manName(c.Parent())+"(1)")
	}
	for _, sub := range manChildren(c) {
		names = append(names, manName(sub)+"("+manSection(sub)+")")
	}
	return names
}

// roffVerbatim returns text as a roff no-fill block, which preserves line breaks.
func roffVerbatim(text string) string { return ".nf\n" + escapeRoff(text) + "\n.fi\n" }

// escapeRoff escapes the characters that roff interprets: backslashes, hyphens, and a dot or quote at the start of a
// line.
func escapeRoff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(text)
	lines := strings.Split(text, "\n")
	for i, l := range lines {
		if strings.HasPrefix(l, ".") || strings.HasPrefix(l, "'") {
			lines[i] = `\&` + l
		}
	}
	return strings.Join(lines, "\n")
}
