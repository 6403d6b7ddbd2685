package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/node/api/commandhint"
)

// declaredCommands returns the commands by their names, such as "author show".
func declaredCommands(t *testing.T) map[string]command {
	g := &global{ui: newUI(t.Output(), t.Output()), env: noEnv}
	newRootCommand(g)
	all := map[string]command{}
	for _, c := range g.commands {
		all[strings.TrimPrefix(c.CommandPath(), "dockchain ")] = c
	}
	return all
}

// commandsThat returns the sorted names of the commands whose signing mode matches.
func commandsThat(t *testing.T, matches func(signingMode) bool) (names []string) {
	for name, c := range declaredCommands(t) {
		if matches(c.signs) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func TestEveryCommandIsDeclared(t *testing.T) {
	t.Parallel()
	declared, names := declaredCommands(t), commandNames(newTestRoot(t, nil))[1:] // without the root
	for _, h := range everydayHeadings() {
		names = append(names, h.names...)
	}
	for _, name := range names {
		if _, ok := declared[name]; !ok {
			t.Errorf("%s is not declared: add it with addSection, or with the method with of its parent", name)
		}
	}
}

func TestHintsNameTheNetworkOfEveryCommandInOne(t *testing.T) {
	t.Parallel()
	needNoNetwork := []string{"man", "version"}
	for name, c := range declaredCommands(t) {
		hint := "dockchain " + name
		isAdapted := commandhint.InNetwork(hint, "acme") != hint
		if c.scope == inDefaultNetwork && !isAdapted && !slices.Contains(needNoNetwork, name) {
			t.Errorf("hints suggest %s without the network: add it to package commandhint", name)
		}
		if isAdapted && c.LocalNonPersistentFlags().Lookup("network") != nil {
			t.Errorf("hints add --network to %s, whose own flag has another meaning", name)
		}
	}
}

// A command's usage line and flags show which traits it needs.
func TestEveryCommandHasItsTraits(t *testing.T) {
	t.Parallel()
	path, author := regexp.MustCompile(`FILE|DIR`), regexp.MustCompile(`IMAGE|TARGET|AUTHOR`)
	image := regexp.MustCompile(`^(IMAGE|TARGET)\b($|[^|])`)
	for name, c := range declaredCommands(t) {
		want := func(ok bool, what string) {
			if !ok {
				t.Errorf("%s needs %s", name, what)
			}
		}
		usage, _, _ := strings.Cut(c.Use, " --")
		usage, _, _ = strings.Cut(usage, " [--")
		for i, arg := range strings.Fields(usage)[1:] {
			want(len(c.args) > 0, "the trait args")
			if path.MatchString(arg) {
				want(c.argKind(i) == notAName && c.complete == offerFiles, "notAName and offerFiles for "+arg)
			}
			if author.MatchString(arg) {
				want(c.argKind(i) != notAName, "a kind of name for "+arg)
			}
			if image.MatchString(arg) {
				want(c.check != nil && c.complete != offerNothing && c.ids.args != nil, "check, complete and ids for "+arg)
			}
		}
		for _, flag := range slices.Concat(c.nameFlags, c.ids.flags, strings.Fields(c.signsOnlyWith)) {
			want(c.Flag(flag) != nil, "the flag --"+flag+", which its traits name")
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if placeholder, _ := pflag.UnquoteUsage(f); placeholder == "author" && !isSetting(f) {
				want(slices.Contains(c.nameFlags, f.Name), f.Name+" in nameFlags")
			}
		})
		if c.Flag("file") != nil {
			want(len(c.args) > 0, "the trait args, for --file")
		}
		if c.Flag("propose") != nil && name != "author create" { // a new author has no keeper yet
			want(c.signs == signsPublicly || c.signs == usesKeeper && c.scope == onWholeNode, "signsPublicly")
		}
		if c.changesKeys || c.leavesContent != nil || c.notesCopies || c.syncsAlways || c.signsOnlyWith != "" {
			want(c.signs.takesKeeper(), "signsPublicly or usesKeeper")
		}
		want(!c.adoptsCIKey || !c.signs.takesKeeper(), "either adoptsCIKey or --keeper")
	}
}

// A directory that is named like a private network does not choose that network, and stays in the path.
func TestPathsHaveNoNetworkPrefix(t *testing.T) {
	t.Parallel()
	declared := declaredCommands(t)
	for name, args := range map[string]string{
		"save":          "acme/me/app acme/app.tar",
		"ledger verify": "acme/app.proof acme/me/app",
	} {
		if names := declared[name].prefixedNames(strings.Fields(args)); len(names) != 1 || *names[0] != "acme/me/app" {
			t.Errorf("%s %s: want only the image, got %d names", name, args, len(names))
		}
	}
}
