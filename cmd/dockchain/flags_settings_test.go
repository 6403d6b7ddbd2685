package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// sharedSettings lists the flags outside run that take their value from the setting of the same name,
// besides --home and --output. Releases did so, so entries may only be added.
var sharedSettings = map[string][]string{
	"author create": {"network", "work"},
	"doctor":        {"api", "bittorrent", "mirror", "registry", "witness-policy"},
	"ledger verify": {"bitcoin-headers", "timestamp-ca", "witness-policy"},
	"loader":        {"registry", "registry-host"},
	"setup":         {"mirror", "registry"},
}

// sampleValues has a value for each type of flag. Its addresses are never dialed.
var sampleValues = []string{
	"office", "7", "7MB", "7h", "false", "true", "lan=7MB", "7:70", "error", "trusted", "off",
	"127.0.0.1:0", "/ip4/127.0.0.1/tcp/0", "http://127.0.0.1:0", "127.0.0.0/8",
}

// sampleValue returns a value that the flag of run accepts. It also reports whether the flag's
// String method shows the change, which some never do.
func sampleValue(t *testing.T, name string) (value string, visible bool) {
	t.Helper()
	var accepted string
	for _, value := range sampleValues {
		run := &cobra.Command{}
		run.Flags().AddFlagSet(newRunFlagSet())
		normalizeFlags(run)
		f := run.Flag(name)
		before := f.Value.String()
		if f.Value.Set(value) != nil {
			continue
		}
		if f.Value.String() != before {
			return value, true
		}
		accepted = value
	}
	if accepted == "" {
		t.Fatalf("no sample value fits --%s", name)
	}
	return accepted, false
}

// everySetting returns two environments that set every key: through a file, and through variables.
func everySetting(t *testing.T, home string) map[string]map[string]string {
	t.Helper()
	fixed := map[string]string{"home": home, "output": "json"}
	variables, tables := map[string]string{}, map[string]string{}
	for _, s := range keysWithFlags() {
		value, ok := fixed[s.String()]
		if !ok {
			value, _ = sampleValue(t, s.flagName())
		}
		variables[s.envVar()] = value
		table, key := strings.Join(s.path[:len(s.path)-1], ""), s.path[len(s.path)-1]
		tables[table] += fmt.Sprintf("%s = %q\n", key, value)
	}
	var text strings.Builder
	for _, table := range slices.Sorted(maps.Keys(tables)) {
		if table != "" {
			fmt.Fprintf(&text, "[%s]\n", table)
		}
		text.WriteString(tables[table])
	}
	for _, table := range fileTables() { // these keys have no flags and no variables
		fmt.Fprintln(&text, table.header)
		for _, k := range fileKeys(table.table) {
			fmt.Fprintf(&text, "%s = %s\n", k.name, k.sampleValue())
		}
	}
	file := filepath.Join(t.TempDir(), "config.toml")
	writeFile(t, file, text.String())
	return map[string]map[string]string{"file": {"DOCKCHAIN_CONFIG": file}, "environment": variables}
}

func newTestRoot(t *testing.T, env map[string]string) *cobra.Command {
	root := newRootCommand(&global{ui: newUI(t.Output(), t.Output()), env: lookupIn(env)})
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root
}

// commandNames returns the names of cmd and all commands below it, such as "author create".
func commandNames(cmd *cobra.Command) []string {
	if !cmd.Runnable() {
		return nil
	}
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	names := []string{name}
	for _, child := range cmd.Commands() {
		names = append(names, commandNames(child)...)
	}
	return names
}

// configuredFlags runs a command up to its action, which it leaves out because many actions change the
// machine. It returns the names of the flags that got a value from env.
func configuredFlags(t *testing.T, name string, env map[string]string) (names []string, err error) {
	t.Helper()
	root := newTestRoot(t, env)
	cmd, _, err := root.Find(strings.Fields(name))
	if err != nil {
		t.Fatal(err)
	}
	defaults := map[*pflag.Flag]string{}
	remember := func(f *pflag.Flag) {
		defaults[f] = f.Value.String()
		delete(f.Annotations, cobra.BashCompOneRequiredFlag)
	}
	cmd.InheritedFlags().VisitAll(remember)
	cmd.LocalFlags().VisitAll(remember)
	cmd.Args, cmd.PreRunE, cmd.Run = cobra.ArbitraryArgs, nil, nil
	cmd.RunE = func(*cobra.Command, []string) error {
		for f, value := range defaults {
			if f.Value.String() != value {
				names = append(names, f.Name)
			}
		}
		return nil
	}
	root.SetArgs(append(strings.Fields(name), "argument"))
	err = root.ExecuteContext(t.Context())
	slices.Sort(names)
	return names, err
}

// Every command accepts a configuration that sets every key, and a key reaches only the flags that
// mean the same as it does.
func TestEveryCommandWithEverySetting(t *testing.T) {
	t.Parallel()
	commands := declaredCommands(t)
	for source, env := range everySetting(t, t.TempDir()) {
		for _, name := range commandNames(newTestRoot(t, nil)) {
			want := append([]string{"home", "output"}, sharedSettings[name]...)
			if c := commands[name]; c.signs.takesKeeper() && c.signsOnlyWith == "" {
				want = append(want, "keeper")
			}
			if name == "run" {
				want = nil
				for _, s := range keysWithFlags() {
					if _, visible := sampleValue(t, s.flagName()); visible {
						want = append(want, s.flagName())
					}
				}
			}
			slices.Sort(want)
			got, err := configuredFlags(t, name, env)
			if err != nil {
				t.Errorf("dockchain %s, settings in the %s: %v", name, source, err)
			} else if d := cmp.Diff(want, got); d != "" {
				t.Errorf("dockchain %s, flags set by the %s (-want +got):\n%s", name, source, d)
			}
		}
	}
}

// Commands with a --site flag report on their own node, whatever the site is called.
func TestSiteSettingIsNotTheSiteFlag(t *testing.T) {
	t.Parallel()
	home := filepath.Join(t.TempDir(), "home")
	startIsolatedNode(t, home)
	envs := everySetting(t, home)
	envs["site named true"] = map[string]string{"DOCKCHAIN_HOME": home, "DOCKCHAIN_OUTPUT": "json", "DOCKCHAIN_SITE": "true"}
	for source, env := range envs {
		for line, start := range map[string]string{"status": "{", "pulls": "[", "stats registries": "["} {
			code, stdout, stderr := executeIn(t.Context(), env, strings.Fields(line)...)
			if code != 0 || !strings.HasPrefix(stdout, start) {
				t.Errorf("%s, %s: exit code %d: %s%s", source, line, code, stdout, stderr)
			}
		}
	}
}

// --quota sets the same thing as the key work, and a flag overrides a key.
func TestQuotaFlagOverridesWorkSetting(t *testing.T) {
	t.Parallel()
	env := map[string]string{"DOCKCHAIN_HOME": filepath.Join(t.TempDir(), "home"), "DOCKCHAIN_WORK": "1"}
	if code, _, stderr := executeIn(t.Context(), env, "author", "create", "--quota", "4MiB", "--work", "1"); code != 2 {
		t.Errorf("both flags: exit code %d, want 2: %s", code, stderr)
	}
	code, stdout, stderr := executeIn(t.Context(), env, "author", "create", "--quota", "4MiB", "-o", "json")
	var created createdAuthor
	if err := json.Unmarshal([]byte(stdout), &created); code != 0 || err != nil || created.Work < 16 {
		t.Errorf("exit code %d, want 0 and at least 16 bits of work: %s%s", code, stdout, stderr)
	}
}
