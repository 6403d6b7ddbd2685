package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// commandsPage is docs/commands.md: every command with what it does, its flags and
// examples.
func commandsPage(t *testing.T) string {
	p := newPage(t, "commands.md")
	p.add("# Commands",
		"`dockchain run` starts a node; the other commands talk to it. `dockchain COMMAND --help` shows the same text as this page; for `run`, use `--help-all`.")
	for _, l := range commandSections(p.root) {
		var links []string
		for _, r := range l.rows {
			c, _, err := p.root.Find([]string{r.name})
			if err != nil {
				t.Fatal(err)
			}
			link := "[" + r.name + "](" + anchor(c.CommandPath()) + ")"
			if subs := below(c); len(subs) > 0 && c.Name() != "completion" {
				var names []string
				for _, sub := range subs {
					names = append(names, "["+sub.Name()+"]("+anchor(sub.CommandPath())+")")
				}
				link += " (" + strings.Join(names, ", ") + ")"
			}
			links = append(links, link)
		}
		p.WriteString("- " + l.title + ": " + strings.Join(links, ", ") + "\n")
	}
	p.WriteString("- All commands: [global flags](#global-flags), [exit codes](#exit-codes), [output](#output)\n\n")

	for _, l := range commandSections(p.root) {
		p.add("## " + l.title)
		for _, r := range l.rows {
			c, _, _ := p.root.Find([]string{r.name})
			p.command(c, "###")
			if c.Name() != "completion" {
				for _, sub := range below(c) {
					p.command(sub, "####")
				}
			}
		}
	}

	p.add("## Global flags", "Every command has these flags. [configuration.md](configuration.md) lists other ways to set them.")
	p.flags(globalFlags(p.root).rows)
	topic := func(title, name string) string {
		c, _, err := p.root.Find([]string{name})
		if err != nil {
			t.Fatal(err)
		}
		p.add("## " + title)
		return c.Long
	}
	p.prose(topic("Exit codes", "exit-codes"))
	intro, rest, _ := strings.Cut(topic("Output", "output"), "\n\n")
	fields, end, _ := strings.Cut(rest, "\n\n")
	p.prose(intro)
	p.add(fenced("text", fields))
	p.prose(end)
	return p.text()
}

// below are the commands that c holds.
func below(c *cobra.Command) (subs []*cobra.Command) {
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			subs = append(subs, sub)
		}
	}
	return subs
}

func (p *page) command(c *cobra.Command, level string) {
	var calls []string
	for _, s := range synopsis(c) {
		calls = append(calls, "`"+strings.TrimSuffix(s, " [flags]")+"`")
	}
	p.add(level+" "+c.CommandPath(), strings.Join(calls, " or "))
	if c.Long != "" {
		p.prose(c.Long)
	} else {
		p.add(p.marked(c.Short) + ".")
	}
	if len(c.Aliases) > 0 {
		p.add("Also called " + code(strings.Join(c.Aliases, "`, `")) + ".")
	}
	lists := flagSections(c)
	if len(lists) == 1 {
		p.flags(lists[0].rows)
	} else if len(lists) > 1 { // run: the rest is in the configuration's page
		p.add("Most people need only these:")
		p.flags(lists[0].rows)
		p.add("The other flags are described in [configuration.md](configuration.md), as keys of the file:")
		var rows [][]string
		for _, l := range lists[1:] {
			var names []string
			for _, r := range l.rows {
				names = append(names, code(strings.Fields(r.name[strings.Index(r.name, "--"):])[0]))
			}
			rows = append(rows, []string{"[" + l.title + "](configuration.md" + anchor(l.title) + ")", strings.Join(names, " ")})
		}
		p.table([]string{"Topic", "Flags"}, rows)
	}
	if c.Name() == "completion" { // whose help is for each shell
		p.add(fenced("console", "$ source <(dockchain completion bash)     # or zsh, fish, powershell"))
	}
	if c.Example != "" && c.Example != "  "+c.CommandPath() {
		p.add(fenced("console", examples(c.Example)))
	}
}

func (p *page) flags(rows []helpRow) {
	var cells [][]string
	for _, r := range rows {
		cells = append(cells, []string{code(r.name), strings.ReplaceAll(p.marked(r.text), "|", `\|`)})
	}
	p.table([]string{"Flag", "Meaning"}, cells)
}

// examples puts a prompt before each command.
func examples(text string) string {
	var lines []string
	goesOn := false
	for _, l := range strings.Split(text, "\n") {
		l = strings.TrimPrefix(l, "  ")
		if !goesOn {
			l = "$ " + l
		}
		goesOn = strings.HasSuffix(l, `\`)
		lines = append(lines, l)
	}
	return strings.Join(lines, "\n")
}
