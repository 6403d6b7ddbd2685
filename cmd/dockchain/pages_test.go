package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
)

// The generated pages in docs/ are up to date.
func TestPages(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(*testing.T) string{
		"configuration.md": configurationPage, "commands.md": commandsPage, "http-api.md": apiPage,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := filepath.Join("..", "..", "docs", name)
			want := write(t)
			if *update {
				if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			got, err := os.ReadFile(file)
			if err != nil {
				t.Error(err)
			}
			if d := cmp.Diff(string(got), want); d != "" {
				t.Errorf("docs/%s is outdated: regenerate it with go generate ./cmd/dockchain\n%s", name, d)
			}
		})
	}
}

// page is a page of the manual while it is written.
type page struct {
	strings.Builder
	name string
	root *cobra.Command
}

func newPage(t *testing.T, name string) *page {
	root := newRootCommand(&global{ui: newUI(t.Output(), t.Output()), env: noEnv})
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return &page{name: name, root: root}
}

// add writes paragraphs, with an empty line after each.
func (p *page) add(paragraphs ...string) {
	for _, s := range paragraphs {
		p.WriteString(strings.TrimRight(s, "\n") + "\n\n")
	}
}

func (p *page) text() string {
	return strings.TrimRight(strings.ReplaceAll(p.String(), unbroken, " "), "\n") + "\n"
}

// unbroken is a space at which no line ends.
const unbroken = "\x00"

// table writes one; cells are Markdown.
func (p *page) table(header []string, rows [][]string) {
	line := func(cells []string) { p.WriteString("| " + strings.Join(cells, " | ") + " |\n") }
	line(header)
	line(slices.Repeat([]string{"---"}, len(header)))
	for _, r := range rows {
		line(r)
	}
	p.WriteString("\n")
}

// code is a code span for a cell of a table.
func code(s string) string { return "`" + strings.ReplaceAll(s, "|", `\|`) + "`" }

func fenced(language, text string) string {
	return "```" + language + "\n" + strings.Trim(text, "\n") + "\n```"
}

// anchor is how a heading is linked to.
func anchor(title string) string {
	title = regexp.MustCompile(`[^\w\- ]`).ReplaceAllString(strings.ToLower(title), "")
	return "#" + strings.ReplaceAll(title, " ", "-")
}

// topicPages are where the help topics are in the manual.
func topicPages() map[string]string {
	return map[string]string{
		"bittorrent": "bittorrent.md", "environment": "configuration.md", "exit-codes": "commands.md#exit-codes",
		"notifications": "notifications.md", "output": "commands.md#output", "quotas": "configuration.md#limits-on-others",
		"registry": "registry.md",
	}
}

// prose is a help text as Markdown: what is indented there is code, and commands and
// flags are marked.
func (p *page) prose(text string) {
	var paragraph, block []string
	flush := func() {
		if len(paragraph) > 0 {
			p.add(strings.Join(wrap(p.marked(strings.Join(paragraph, " ")), helpWidth), "\n"))
		}
		if len(block) > 0 {
			p.add(fenced("text", strings.Join(block, "\n")))
		}
		paragraph, block = nil, nil
	}
	lines := strings.Split(text, "\n")
	for i, l := range lines {
		indented := strings.HasPrefix(l, "  ")
		switch {
		case l == "" && len(block) > 0 && i+1 < len(lines) && strings.HasPrefix(lines[i+1], "  "):
			block = append(block, "")
		case l == "":
			flush()
		case indented:
			if len(paragraph) > 0 {
				flush()
			}
			block = append(block, strings.TrimPrefix(l, "  "))
		default:
			if len(block) > 0 {
				flush()
			}
			paragraph = append(paragraph, l)
		}
	}
	flush()
}

// link leads from the page to a place in this one or another.
func (p *page) link(text, to string) string {
	if strings.HasPrefix(to, p.name+"#") {
		to = strings.TrimPrefix(to, p.name)
	}
	return "[`" + strings.ReplaceAll(text, " ", unbroken) + "`](" + to + ")"
}

var (
	commandInText = regexp.MustCompile(`dockchain( [a-z][a-z-]*)+( --help)?`)
	codeInText    = regexp.MustCompile("\\[?`[^`]*`\\]?(\\([^)]*\\))?|-o [a-z]+|--?[a-z][a-z-]*(=[A-Za-z0-9]+)?|\\$?[A-Z]+_[A-Z_]+|[a-z]+(_[a-z]+)+|[<*]")
)

// linked is a text of one line with links to the commands that it names.
func (p *page) linked(text string) string {
	return commandInText.ReplaceAllStringFunc(text, func(s string) string {
		words := strings.Fields(strings.TrimSuffix(s, " --help"))
		if len(words) > 2 && words[1] == "help" && topicPages()[words[2]] != "" {
			return p.link(strings.Join(words[:3], " "), topicPages()[words[2]]) + p.after(words[3:])
		}
		c, rest, err := p.root.Find(words[1:])
		if err != nil || c == p.root || !c.IsAvailableCommand() {
			return s
		}
		return p.link(c.CommandPath(), "commands.md"+anchor(c.CommandPath())) + p.after(rest)
	})
}

// after is what follows a command, which may name another one.
func (p *page) after(words []string) string {
	return strings.TrimRight(" "+p.linked(strings.Join(words, " ")), " ")
}

// marked is a text of one line with links to commands, and flags as code.
func (p *page) marked(text string) string {
	text = p.linked(text)
	// Go has no look-behind: a dash within a word begins no flag.
	var b strings.Builder
	at := 0
	for _, m := range codeInText.FindAllStringIndex(text, -1) {
		s := text[m[0]:m[1]]
		b.WriteString(text[at:m[0]])
		at = m[1]
		within := m[0] > 0 && !strings.ContainsRune(" (", rune(text[m[0]-1]))
		switch {
		case s == "<" || s == "*":
			b.WriteString(`\` + s)
		case strings.Contains(s, "`") || within:
			b.WriteString(s)
		default:
			b.WriteString("`" + s + "`")
		}
	}
	return b.String() + text[at:]
}
