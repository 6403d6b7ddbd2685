package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// heading is a titled, ordered group of command or flag names in a help text.
type heading struct {
	title string
	names []string
}

func newHeading(title, names string) heading { return heading{title, strings.Fields(names)} }

// addSection adds commands to root. The help lists them under title, in this order.
func (g *global) addSection(root *cobra.Command, title string, commands ...command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, c := range commands {
		g.addCommand(root, c)
		root.Annotations[title] += " " + c.Name() // cobra's groups keep no order
	}
}

// commandHeadings returns the headings that addSection gave to the subcommands of c.
func commandHeadings(c *cobra.Command) (headings []heading) {
	for _, group := range c.Groups() {
		headings = append(headings, newHeading(group.Title, c.Annotations[group.ID]))
	}
	return headings
}

// runHeadings returns the headings under which the help lists the flags of "dockchain run".
func runHeadings() (headings []heading) {
	for _, group := range new(runOptions).settings() {
		h := heading{title: group.title}
		for _, s := range group.settings {
			h.names = append(h.names, s.name)
		}
		headings = append(headings, h)
	}
	last := &headings[len(headings)-1]
	last.names = append(last.names, helpAllFlag)
	return headings
}

// helpRow is a command or flag name with its description.
type helpRow struct{ name, text string }

// helpSection is a titled list of commands or flags in a help text.
type helpSection struct {
	title string
	rows  []helpRow
}

// installHelp replaces cobra's help and usage output with versions that wrap to the terminal width.
func installHelp(root *cobra.Command) {
	root.SetHelpFunc(func(c *cobra.Command, _ []string) {
		text := helpText
		if all, err := c.Flags().GetBool(helpAllFlag); err == nil && !all {
			text = abridgedHelp
		} else if c == root {
			text = shortHelp
		}
		_, _ = io.WriteString(c.OutOrStdout(), text(c, textWidth(c.OutOrStdout())))
	})
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := io.WriteString(c.OutOrStderr(), usageText(c, textWidth(c.OutOrStderr())))
		return err
	})
}

// helpText returns the whole help of a command or a topic.
func helpText(c *cobra.Command, width int) string {
	if c.Name() == allTopic && c.HasParent() {
		c = c.Root()
	}
	text := c.Long
	if text == "" {
		text = c.Short + "."
	}
	text = reflow(text, width) + "\n"
	if c.Runnable() || c.HasSubCommands() {
		text += "\n" + usageText(c, width)
	}
	return text
}

// usageText returns the help after a command's description: synopsis, examples, subcommands and flags.
func usageText(c *cobra.Command, width int) string {
	var b strings.Builder
	b.WriteString("Usage:\n")
	for _, l := range synopsis(c) {
		b.WriteString(strings.Join(wrapIndented(l, 2, width), "\n") + "\n")
	}
	if len(c.Aliases) > 0 {
		fmt.Fprintf(&b, "\nAlso called:\n  %s\n", strings.Join(c.Aliases, ", "))
	}
	if c.Example != "" {
		b.WriteString("\nExamples:\n" + reflowCommands(c.Example, width) + "\n")
	}
	writeSections(&b, commandSections(c), width)
	writeSections(&b, append(flagSections(c), globalFlags(c)), width)
	if topics := topicSection(c); len(topics.rows) > 0 {
		writeSections(&b, []helpSection{topics}, width)
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\n%s COMMAND --help explains a command.\n", c.CommandPath())
	}
	return b.String()
}

// synopsis returns the usage lines of c.
func synopsis(c *cobra.Command) (lines []string) {
	holds := c.HasAvailableSubCommands()
	if !holds || c.Use != c.Name() { // skip for commands that only group others
		lines = append(lines, c.UseLine())
	}
	if holds {
		lines = append(lines, c.CommandPath()+" COMMAND")
	}
	return lines
}

// commandSections returns the help sections that list the subcommands of c.
func commandSections(c *cobra.Command) []helpSection {
	rows := map[string]helpRow{}
	var names []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() || sub.Name() == "help" {
			rows[sub.Name()] = helpRow{sub.Name(), sub.Short}
			names = append(names, sub.Name())
		}
	}
	return groupRows(commandHeadings(c), "Commands", names, rows)
}

// flagSections returns the help sections that list the flags of c, without the global flags.
func flagSections(c *cobra.Command) []helpSection {
	rows := map[string]helpRow{}
	var names []string
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" && f.Name != "version" {
			rows[f.Name] = flagRow(f)
			names = append(names, f.Name)
		}
	})
	if c.Flags().Lookup(helpAllFlag) != nil {
		return groupRows(runHeadings(), "Others", names, rows)
	}
	return groupRows(nil, "Flags", names, rows)
}

// globalFlags returns the help section that lists the flags common to all commands.
func globalFlags(c *cobra.Command) helpSection {
	l := helpSection{title: "Global flags"}
	c.Root().PersistentFlags().VisitAll(func(f *pflag.Flag) { l.rows = append(l.rows, flagRow(f)) })
	l.rows = append(l.rows, helpRow{"-h, --help", "show this help"})
	if !c.HasParent() {
		l.rows = append(l.rows, helpRow{"-v, --version", "show the version"})
	}
	return l
}

func topicSection(c *cobra.Command) helpSection {
	l := helpSection{title: "More to read, with dockchain help"}
	for _, sub := range c.Commands() {
		if sub.IsAdditionalHelpTopicCommand() {
			l.rows = append(l.rows, helpRow{sub.Name(), sub.Short})
		}
	}
	return l
}

// groupRows arranges the commands or flags in names into one help section per heading. rows holds the help row of each
// name. Names under no heading go into a final section, whose title is the rest argument.
func groupRows(headings []heading, rest string, names []string, rows map[string]helpRow) (out []helpSection) {
	for _, h := range headings {
		l := helpSection{title: h.title}
		for _, name := range h.names {
			if i := slices.Index(names, name); i >= 0 {
				l.rows = append(l.rows, rows[name])
				names = slices.Delete(names, i, i+1)
			}
		}
		out = append(out, l)
	}
	if len(names) > 0 {
		l := helpSection{title: rest}
		for _, name := range names {
			l.rows = append(l.rows, rows[name])
		}
		out = append(out, l)
	}
	return out
}

// flagRow returns the help row of a flag, such as "--tracker URL" and its description. A leading "`URL`: " in the
// usage text is dropped from the description.
func flagRow(f *pflag.Flag) helpRow {
	value, text := pflag.UnquoteUsage(f)
	text = strings.TrimPrefix(text, value+": ")
	name := "--" + f.Name
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if value != "" {
		name += " " + value
	}
	if d := flagDefault(f); d != "" {
		text += " (default " + d + ")"
	}
	return helpRow{name, text}
}

// flagDefault formats the default of f for help, or returns "" for a zero value.
func flagDefault(f *pflag.Flag) string {
	switch f.DefValue {
	case "false", "0", "0s", "[]":
		return ""
	}
	if _, ok := f.Value.(pflag.SliceValue); ok { // pflag formats lists as [a,b]
		return strings.ReplaceAll(strings.Trim(f.DefValue, "[]"), ",", ", ")
	}
	if strings.HasSuffix(f.DefValue, "m0s") {
		return strings.TrimSuffix(f.DefValue, "0s")
	}
	return f.DefValue
}

// writeSections writes help sections with all descriptions aligned in one column. An overlong name gets its own line.
func writeSections(b *strings.Builder, lists []helpSection, width int) {
	column := 0
	for _, l := range lists {
		for _, r := range l.rows {
			column = max(column, len(l.indent(r))+displayWidth(r.name)+2)
		}
	}
	for _, l := range lists {
		if len(l.rows) == 0 {
			continue
		}
		fmt.Fprintf(b, "\n%s:\n", l.title)
		for _, r := range l.rows {
			b.WriteString(strings.Join(hangingIndent{l.indent(r) + r.name, r.text, column}.lines(width), "\n") + "\n")
		}
	}
}

// indent returns the indentation of r. Flags without a shorthand are indented further if others in the section have
// one.
func (l helpSection) indent(r helpRow) string {
	short := func(r helpRow) bool { return strings.HasPrefix(r.name, "-") && !strings.HasPrefix(r.name, "--") }
	if slices.ContainsFunc(l.rows, short) && !short(r) {
		return "      "
	}
	return "  "
}
