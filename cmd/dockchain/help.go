package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// heading is one of the headings that a long list in a help text has, with the names
// below it in their order.
type heading struct {
	title string
	names []string
}

func under(title, names string) heading { return heading{title, strings.Fields(names)} }

// commandHeadings group the commands of dockchain.
func commandHeadings() []heading {
	return []heading{
		under("Start here", "quickstart run web publish search fetch verify status doctor"),
		under("Images and repositories", "images rm block unblock fetches preheat show diff rebuild standing load save share unshare pin unpin repo pulls news stats events journal setup"),
		under("Authors", "trust alias author revoke endorse attest talk open disclose vouch judgement transfer accept"),
		under("Logs and witnesses", "ledger witness"),
		under("The node", "stop top peers network limits gc index backup restore loader mounts"),
		under("This program", "completion man help version"),
	}
}

// runHeadings group the flags of dockchain run, and the keys of the configuration
// file. What most people need is first.
func runHeadings() []heading {
	return []heading{
		under("Start here", "bootstrap network registry mirror api peer bittorrent storage-quota upload-limit download-limit"),
		under("Network", "invitation find-peers site site-secret login-valid accept-preheat reach relay port-mapping mdns encrypt-lan"),
		under("BitTorrent", "mainline-dht mainline-listen mainline-bootstrap tracker local-discovery web-seed local-links"),
		under("Registry and API for other machines", "serve serve-public registry-cert registry-key registry-htpasswd registry-readers logins-for registry-host api-cert api-key metrics"),
		under("People without a node", "guests guests-show guests-contact guests-htpasswd guests-traffic guests-pulls guests-listen guests-proxy guests-acme guests-cert guests-key"),
		under("In a container", "only-this-machine"),
		under("Other users of this machine", "group-socket"),
		under("Notifications of other registries", "events events-cert events-key events-token-file"),
		under("Journal of this machine", "watch-docker journal-keep journal-size journal-copy journal-trustees journal-need journal-copies-of"),
		under("News of your images", "news"),
		under("Storage", "keep-free keep-seeders lend share-room follow-every loader early-holders check-every gc-every gc-grace gc-settle gc-untagged"),
		under("Bandwidth", "class-limit lan-limited"),
		under("Trust and witnesses", "check-names offline-tags witness-policy require-witnesses witness-max-age work"),
		under("Dates", "timestamp timestamp-ca bitcoin-calendar bitcoin-server bitcoin-headers"),
		under("Limits on others", "limit-peer-entries limit-peer-bytes limit-peer-authors limit-peer-evidence limit-author-entries"+
			" limit-author-bytes limit-new-authors limit-subjects limit-work limit-room limit-vouch-room limit-vouches limit-max-room"+
			" limit-total limit-unused"),
		under("Logs and scripts", "detach log-level log-format ready-file"),
	}
}

// row is a line of a list: a name, and what it means.
type row struct{ name, text string }

// list is one with its title, "" where it goes on without one.
type list struct {
	title string
	rows  []row
}

// firstCommands are those that people need first, in the order of a first day.
const firstCommands = "run web publish search fetch images verify status trust share rm doctor quickstart"

// useHelp has all commands print their help as it is written here, as wide as the terminal.
func useHelp(root *cobra.Command) {
	root.SetHelpFunc(func(c *cobra.Command, _ []string) {
		_, _ = io.WriteString(c.OutOrStdout(), helpText(c, textWidth(c.OutOrStdout())))
	})
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := io.WriteString(c.OutOrStderr(), usageText(c, textWidth(c.OutOrStderr())))
		return err
	})
}

// helpText is the help of a command or a topic.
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

// firstHelp is for who has just begun: a dozen commands, and where the others are.
func firstHelp(root *cobra.Command, width int) string {
	l := list{title: "Start here"}
	for _, name := range strings.Fields(firstCommands) {
		if c, _, err := root.Find([]string{name}); err == nil && c != root {
			l.rows = append(l.rows, row{name, c.Short})
		}
	}
	var b strings.Builder
	b.WriteString(reflow(root.Long, width) + "\n")
	writeLists(&b, []list{l}, width)
	b.WriteString("\n" + reflow("dockchain COMMAND --help  explains a command\ndockchain help all        lists every command, and topics to read", width) + "\n")
	return b.String()
}

// usageText is what follows the description of each command.
func usageText(c *cobra.Command, width int) string {
	var b strings.Builder
	b.WriteString("Usage:\n")
	for _, l := range synopsis(c) {
		b.WriteString(strings.Join(indented(l, 2, width), "\n") + "\n")
	}
	if len(c.Aliases) > 0 {
		fmt.Fprintf(&b, "\nAlso called:\n  %s\n", strings.Join(c.Aliases, ", "))
	}
	if c.Example != "" {
		b.WriteString("\nExamples:\n" + reflowCommands(c.Example, width) + "\n")
	}
	writeLists(&b, commandLists(c), width)
	writeLists(&b, append(flagLists(c), globalFlags(c)), width)
	if topics := topicList(c); len(topics.rows) > 0 {
		writeLists(&b, []list{topics}, width)
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\n%s COMMAND --help explains a command.\n", c.CommandPath())
	}
	return b.String()
}

// synopsis is how a command is called.
func synopsis(c *cobra.Command) (lines []string) {
	holds := c.HasAvailableSubCommands()
	if !holds || c.Use != c.Name() { // else it does nothing by itself
		lines = append(lines, c.UseLine())
	}
	if holds {
		lines = append(lines, c.CommandPath()+" COMMAND")
	}
	return lines
}

// commandLists are the commands below c.
func commandLists(c *cobra.Command) []list {
	rows := map[string]row{}
	var names []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() || sub.Name() == "help" {
			rows[sub.Name()] = row{sub.Name(), sub.Short}
			names = append(names, sub.Name())
		}
	}
	if c.HasParent() {
		return grouped(nil, "Commands", names, rows)
	}
	return grouped(commandHeadings(), "Others", names, rows)
}

// flagLists are the flags of c alone.
func flagLists(c *cobra.Command) []list {
	rows := map[string]row{}
	var names []string
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" && f.Name != "version" {
			rows[f.Name] = flagRow(f)
			names = append(names, f.Name)
		}
	})
	if c.CommandPath() == "dockchain run" {
		return grouped(runHeadings(), "Others", names, rows)
	}
	return grouped(nil, "Flags", names, rows)
}

// globalFlags are those that each command has.
func globalFlags(c *cobra.Command) list {
	l := list{title: "Global flags"}
	c.Root().PersistentFlags().VisitAll(func(f *pflag.Flag) { l.rows = append(l.rows, flagRow(f)) })
	l.rows = append(l.rows, row{"-h, --help", "show this help"})
	if !c.HasParent() {
		l.rows = append(l.rows, row{"-v, --version", "show the version"})
	}
	return l
}

func topicList(c *cobra.Command) list {
	l := list{title: "More to read, with dockchain help"}
	for _, sub := range c.Commands() {
		if sub.IsAdditionalHelpTopicCommand() {
			l.rows = append(l.rows, row{sub.Name(), sub.Short})
		}
	}
	return l
}

// grouped puts rows below their headings, and what has none at the end.
func grouped(headings []heading, rest string, names []string, rows map[string]row) (out []list) {
	for _, h := range headings {
		l := list{title: h.title}
		for _, name := range h.names {
			if i := slices.Index(names, name); i >= 0 {
				l.rows = append(l.rows, rows[name])
				names = slices.Delete(names, i, i+1)
			}
		}
		out = append(out, l)
	}
	if len(names) > 0 {
		l := list{title: rest}
		for _, name := range names {
			l.rows = append(l.rows, rows[name])
		}
		out = append(out, l)
	}
	return out
}

// flagRow tells of a flag: "--tracker URL" and what it does. Where its usage begins with
// the name of the value, as "`URL`: a tracker", that is not said twice.
func flagRow(f *pflag.Flag) row {
	value, text := pflag.UnquoteUsage(f)
	text = strings.TrimPrefix(text, value+": ")
	name := "--" + f.Name
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if value != "" {
		name += " " + value
	}
	if d := defaultOf(f); d != "" {
		text += " (default " + d + ")"
	}
	return row{name, text}
}

// defaultOf is the default of a flag, "" where that is nothing.
func defaultOf(f *pflag.Flag) string {
	switch f.DefValue {
	case "false", "0", "0s", "[]":
		return ""
	}
	if _, ok := f.Value.(pflag.SliceValue); ok { // [a,b]
		return strings.ReplaceAll(strings.Trim(f.DefValue, "[]"), ",", ", ")
	}
	if strings.HasSuffix(f.DefValue, "m0s") {
		return strings.TrimSuffix(f.DefValue, "0s")
	}
	return f.DefValue
}

// writeLists writes lists whose texts begin in one column. A name that is too long for it has
// a line of its own.
func writeLists(b *strings.Builder, lists []list, width int) {
	column := 0
	for _, l := range lists {
		for _, r := range l.rows {
			column = max(column, len(l.indent(r))+columns(r.name)+2)
		}
	}
	for _, l := range lists {
		if len(l.rows) == 0 {
			continue
		}
		fmt.Fprintf(b, "\n%s:\n", l.title)
		for _, r := range l.rows {
			b.WriteString(strings.Join(hanging{l.indent(r) + r.name, r.text, column}.lines(width), "\n") + "\n")
		}
	}
}

// indent leaves room for short names where a flag of the list has one.
func (l list) indent(r row) string {
	short := func(r row) bool { return strings.HasPrefix(r.name, "-") && !strings.HasPrefix(r.name, "--") }
	if slices.ContainsFunc(l.rows, short) && !short(r) {
		return "      "
	}
	return "  "
}

func printFirstHelp(root *cobra.Command) error {
	_, err := io.WriteString(root.OutOrStdout(), firstHelp(root, textWidth(root.OutOrStdout())))
	return err
}
