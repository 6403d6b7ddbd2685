package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// readmeLines is how long the README may get: it is for the first minutes, and
// docs/ for the rest.
const readmeLines = 120

var (
	codeBlock  = regexp.MustCompile("(?ms)^```.*?^```$")
	codeSpan   = regexp.MustCompile("`[^`]+`")
	pageLink   = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	titleLine  = regexp.MustCompile(`(?m)^#+ +(.*)$`)
	shellWord  = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'"])+`)
	shellEnd   = regexp.MustCompile(`^(?:#|[|;&]|[0-9]?>|<)`)
	subcommand = regexp.MustCompile(`^[a-z][a-z-]*$`)
)

// TestManual checks that links in the docs resolve, and that every command and flag shown exists.
func TestManual(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range append(pages, "../../README.md", "../../CONTRIBUTING.md", "../../CHANGELOG.md") {
		text := readPage(t, page)
		for _, fault := range slices.Concat(badLinks(page, text), badCommands(t, text)) {
			t.Errorf("%s: %s", page, fault)
		}
	}
	if n := strings.Count(readPage(t, "../../README.md"), "\n"); n > readmeLines {
		t.Errorf("the README has %d lines, and %d are enough: move the rest to a page under docs/", n, readmeLines)
	}
}

// TestProductSentence checks that the help and the released files describe the product in the README's first sentence.
func TestProductSentence(t *testing.T) {
	t.Parallel()
	_, body, _ := strings.Cut(readPage(t, "../../README.md"), "\n\n")
	sentence, _, _ := strings.Cut(body, ".")
	root := newPage(t, "").root
	for name, text := range map[string]string{"--help": shortHelp(root, 100), "the man page": root.Long} {
		if got, _, _ := strings.Cut(text, "."); got != sentence {
			t.Errorf("%s begins with %q, and the README with %q", name, got, sentence)
		}
	}
	for _, file := range []string{"nfpm.yaml", "chart/Chart.yaml", "files/dockchain.service", "image/layout.go"} {
		if !strings.Contains(strings.ToLower(readPage(t, "../release/"+file)), strings.ToLower(sentence)) {
			t.Errorf("cmd/release/%s lacks %q", file, sentence)
		}
	}
}

// TestManualIndex checks that the index lists every page, so that each is two clicks from the README.
func TestManualIndex(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	index := readPage(t, "../../docs/README.md")
	for _, page := range pages {
		if name := filepath.Base(page); name != "README.md" && !strings.Contains(index, "]("+name+")") {
			t.Errorf("docs/README.md does not list %s", name)
		}
	}
}

// TestManualNeedsNoSource checks that the pages for users neither link to Go files nor name a version by its commit.
func TestManualNeedsNoSource(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	faults := []string{".go)", ".go#"}
	version := regexp.MustCompile(`v0\.0\.0-[0-9]{14}-([0-9a-f]{7})`)
	versions := version.FindAllStringSubmatch(readPage(t, "../../CHANGELOG.md"), -1)
	if len(versions) == 0 {
		t.Fatal("the changelog lists no versions")
	}
	for _, m := range versions {
		faults = append(faults, " "+m[1])
	}
	for _, page := range append(pages, "../../README.md", "../../CHANGELOG.md") {
		if name := filepath.Base(page); name == "design.md" || name == "measured.md" {
			continue
		}
		text := readPage(t, page)
		for _, fault := range faults {
			if strings.Contains(text, fault) {
				t.Errorf("%s contains %q", page, fault)
			}
		}
	}
}

// TestManualGoExamples checks that each code block of docs/go.md is part of a tested example.
func TestManualGoExamples(t *testing.T) {
	t.Parallel()
	examples := strings.ReplaceAll(readPage(t, "../../node/example_test.go"), "\n\t", "\n")
	blocks := codeBlock.FindAllString(readPage(t, "../../docs/go.md"), -1)
	if len(blocks) == 0 {
		t.Fatal("docs/go.md has no code")
	}
	for _, block := range blocks {
		code := strings.TrimSuffix(strings.TrimPrefix(block, "```go"), "```")
		if !strings.Contains(examples, code) {
			t.Errorf("node/example_test.go lacks this code of docs/go.md:%s", code)
		}
	}
}

// TestManualFaults checks that TestManual's checks detect broken input.
func TestManualFaults(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ text, want string }{
		{"[a](../../README.md#the-manual), [b](https://example.com/), [c](#here)\n\n## `Here`!", ""},
		{"[a](nowhere.md)", "nowhere.md leads nowhere"},
		{"[a](../../README.md#nowhere)", "../../README.md#nowhere leads nowhere"},
		{"Use `dockchain pin ls`, `dockchain help quotas`, `--keep-free` or `dockchain gc --to SIZE`.", ""},
		{"Use `dockchain alias sing`.", "dockchain alias sing: there is no command sing"},
		{"Use `dockchain gc --now`.", "dockchain gc --now: there is no flag --now"},
		{"Use `--nowhere`.", "no command has the flag --nowhere"},
		{"```console\n$ sudo dockchain publish oci:x \\\n    --title 'a b' > x   # --no\nprinted --no\n$ docker --no\n```", ""},
		{"```console\n$ dockchain publish\n```", "dockchain publish: accepts 1 arg(s), received 0"},
		{"```console\n$ dockchain gc --grace soon\n```", `dockchain gc --grace soon: invalid argument "soon" for "--grace" flag: the time "soon" cannot be read: use a time such as 30m, 1h30m or 2 days`},
		{"```console\n$ dockchain sing\n```", "dockchain sing: there is no command sing"},
	} {
		got := strings.Join(slices.Concat(badLinks("x.md", tt.text), badCommands(t, tt.text)), "\n")
		if got != tt.want {
			t.Errorf("%s\n got %q\nwant %q", tt.text, got, tt.want)
		}
	}
}

func readPage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// badLinks gives a sentence for each link to a file or titleLine that is not there.
func badLinks(page, text string) []string {
	var bad []string
	for _, m := range pageLink.FindAllStringSubmatch(codeSpan.ReplaceAllString(codeBlock.ReplaceAllString(text, ""), ""), -1) {
		if strings.Contains(m[1], "://") {
			continue
		}
		file, title, _ := strings.Cut(m[1], "#")
		target, path := text, filepath.Join(filepath.Dir(page), file)
		if info, err := os.Stat(path); err == nil && info.IsDir() && file != "" && title == "" {
			continue
		}
		if file != "" {
			b, err := os.ReadFile(path)
			if err != nil {
				bad = append(bad, m[1]+" leads nowhere")
				continue
			}
			target = string(b)
		}
		if title != "" && !slices.Contains(anchors(target), "#"+title) {
			bad = append(bad, m[1]+" leads nowhere")
		}
	}
	return bad
}

// anchors are how the headings of a page are linked to.
func anchors(text string) []string {
	if all, ok := knownAnchors.Load(text); ok {
		return all.([]string)
	}
	var all []string
	for _, m := range titleLine.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
		all = append(all, anchor(m[1]))
	}
	knownAnchors.Store(text, all)
	return all
}

var knownAnchors sync.Map // by the text of a page

// badCommands gives a sentence for each command line that the program would not
// take: whole ones in blocks, after a prompt, and the beginnings of some in prose.
func badCommands(t *testing.T, text string) []string {
	var bad []string
	note := func(words []string, fault string) {
		if fault != "" {
			bad = append(bad, "dockchain "+strings.Join(words, " ")+": "+fault)
		}
	}
	for _, block := range codeBlock.FindAllString(text, -1) {
		for line := range strings.Lines(strings.ReplaceAll(block, "\\\n", " ")) {
			if line, ok := strings.CutPrefix(line, "$ "); ok {
				if words, ok := ourWords(strings.TrimPrefix(line, "sudo ")); ok {
					note(words, parseFault(manualCommands(t), words))
				}
			}
		}
	}
	root := manualCommands(t)
	for _, span := range codeSpan.FindAllString(codeBlock.ReplaceAllString(text, ""), -1) {
		span = strings.Trim(span, "`")
		if words, ok := ourWords(span); ok {
			note(words, nameFault(root, words))
		} else if name, ok := strings.CutPrefix(span, "--"); ok {
			name, _, _ = strings.Cut(strings.Fields(name + " -")[0], "=")
			if !anyHasFlag(root, name) {
				bad = append(bad, "no command has the flag --"+name)
			}
		}
	}
	return bad
}

func manualCommands(t *testing.T) *cobra.Command {
	root := newRootCommand(&global{ui: newUI(t.Output(), t.Output()), env: noEnv})
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root
}

// ourWords takes a command line apart, up to a comment or a pipe, and tells
// whether it is this program's.
func ourWords(line string) ([]string, bool) {
	words := shellWord.FindAllString(line, -1)
	if len(words) == 0 || words[0] != "dockchain" {
		return nil, false
	}
	words = words[1:]
	if end := slices.IndexFunc(words, shellEnd.MatchString); end >= 0 {
		words = words[:end]
	}
	for i := range words {
		words[i] = strings.Trim(words[i], `'"`)
	}
	return words, true
}

// parseFault parses a whole line as the program does.
func parseFault(root *cobra.Command, words []string) string {
	if fault := nameFault(root, words); fault != "" {
		return fault
	}
	cmd, rest, err := root.Find(words)
	if err == nil {
		err = cmd.ParseFlags(rest)
	}
	if err == nil {
		err = cmd.ValidateArgs(cmd.Flags().Args())
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// nameFault looks only whether there are the commands and flags that are named.
func nameFault(cmd *cobra.Command, words []string) string {
	if len(words) > 0 && words[0] == "help" {
		words = words[1:]
	}
	for i, word := range words {
		if i > 0 && takesValue(cmd, words[i-1]) {
			continue
		}
		at := slices.IndexFunc(cmd.Commands(), func(c *cobra.Command) bool { return c.Name() == word || c.HasAlias(word) })
		switch {
		case strings.HasPrefix(word, "--"):
			name, _, _ := strings.Cut(word[2:], "=")
			if !hasFlag(cmd, name) {
				return "there is no flag --" + name
			}
		case at >= 0:
			cmd = cmd.Commands()[at]
		case subcommand.MatchString(word) && (i == 0 || cmd.HasSubCommands() && cmd.ValidateArgs([]string{word}) != nil):
			return "there is no command " + word
		}
	}
	return ""
}

// takesValue reports whether a word is a flag whose value is the next one.
func takesValue(cmd *cobra.Command, word string) bool {
	name, long := strings.CutPrefix(word, "--")
	for _, flags := range []*pflag.FlagSet{cmd.Flags(), cmd.InheritedFlags()} {
		f := flags.Lookup(name)
		if short := strings.TrimPrefix(word, "-"); !long && short != word && len(short) == 1 {
			f = flags.ShorthandLookup(short)
		}
		if f != nil {
			return f.NoOptDefVal == "" && strings.HasPrefix(word, "-")
		}
	}
	return false
}

func hasFlag(cmd *cobra.Command, name string) bool {
	cmd.InitDefaultHelpFlag()
	return slices.ContainsFunc([]*pflag.FlagSet{cmd.Flags(), cmd.InheritedFlags()}, func(f *pflag.FlagSet) bool { return f.Lookup(name) != nil })
}

func anyHasFlag(cmd *cobra.Command, name string) bool {
	return hasFlag(cmd, name) || slices.ContainsFunc(cmd.Commands(), func(c *cobra.Command) bool { return anyHasFlag(c, name) })
}
