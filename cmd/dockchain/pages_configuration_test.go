package main

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

const exampleConfig = "testdata/config.toml"

// configurationPage is docs/configuration.md: every key of the configuration file.
func configurationPage(t *testing.T) string {
	p := newPage(t, "configuration.md")
	example, err := os.ReadFile(exampleConfig)
	if err != nil {
		t.Fatal(err)
	}
	p.add("# Configuration",
		"A node needs no configuration. Precedence, highest first: the flag, the environment variable, the\n"+
			"file, the default.",
		"[`dockchain config`](commands.md#dockchain-config) saves a setting, and shows where each value comes from. For the\n"+
			"service, whose file is `/etc/dockchain/config.toml`, run `config set` and `restart` with `sudo`.",
		fenced("console", "$ dockchain config set storage.quota 50GB\n$ dockchain restart\n$ dockchain config list"),
		"The file is `~/.config/dockchain/config.toml` (`$XDG_CONFIG_HOME/dockchain/config.toml`), or the one that `--config` or\n"+
			"`DOCKCHAIN_CONFIG` names. It is TOML, and unknown keys are errors. [`dockchain run`](commands.md#dockchain-run)\n"+
			"reads it when it starts. A complete example:",
		fenced("toml", string(example)),
		"`version`, `help`, `completion` and `man` also work if the file is invalid. "+
			"In TOML, a key belongs to the table above\n"+
			"it. If you have added one below a `[[table]]` by mistake, "+
			"`config set` moves it, and `config unset` removes it.",
		"The file must be readable. If its folder is out of reach, as when `HOME` belongs to another user, commands print\n"+
			"a warning and continue without it.",
		"Other commands use a key or variable only for a flag that means the same as that of `run`. For example, `registry`\n"+
			"also sets `doctor --registry`, but `site` does not set `status --site`.",
		"On a node with several networks, `default_network` or `DOCKCHAIN_DEFAULT_NETWORK` chooses\n"+
			"[the one that commands use](private-networks.md#the-default-network) without `--network`.")
	var links []string
	for _, g := range flagKeys() {
		links = append(links, "["+g.title+"]("+anchor(g.title)+")")
	}
	for _, f := range fileTables() {
		links = append(links, "["+code(f.header)+"]("+anchor(f.header)+")")
	}
	p.add("Keys: " + strings.Join(links, " · "))

	p.add("## Values")
	p.table([]string{"Value", "Syntax"}, [][]string{
		{"address", "`\"127.0.0.1:5000\"`; port 0 picks a free port, and `\"\"` turns a listener off"},
		{"multiaddr", "`\"/ip4/192.0.2.7/tcp/4747\"`; another node's address ends in `/p2p/ID`"},
		{"size, rate", "bytes, or bytes per second: `\"50GB\"`, `\"1.5MB\"` (base 1000), `\"64MiB\"` (base 1024)"},
		{"time", "`\"90s\"`, `\"1h30m\"`"},
		{"`RATE:BURST`", "`\"200:10000\"`: 200 per second on average, and up to 10,000 at once"},
		{"list of …", "`[\"one\", \"two\"]`; in the environment `one,two`; on the command line, repeat the flag"},
	})
	for _, g := range flagKeys() {
		p.add("## " + g.title)
		var rows [][]string
		for _, k := range g.keys {
			rows = append(rows, p.keyRow(k))
		}
		p.table([]string{"Key", "Flag, environment", "Value", "Default", "Meaning"}, rows)
		if g.title == "Limits on others" {
			_, rest, ok := strings.Cut(newQuotasTopic().Long, "RATE is the average")
			if !ok {
				t.Fatal("the topic on quotas has changed")
			}
			_, rest, _ = strings.Cut(rest, "\n\n")
			p.prose(rest)
		}
	}
	for _, f := range fileTables() {
		p.add("## "+code(f.header), f.about)
		var rows [][]string
		for _, k := range fileKeys(f.table) {
			value := k.value
			if value != "" {
				value = code(value)
			}
			kind := k.kind
			if k.example != "" {
				kind += ", such as " + code(k.example)
			}
			rows = append(rows, []string{code(k.name), kind, value, p.marked(k.description)})
		}
		p.table([]string{"Key", "Value", "Default", "Meaning"}, rows)
	}
	return p.text()
}

var defaultInText = regexp.MustCompile(` \(default:? ([^)]*)\)`)

func (p *page) keyRow(k configKey) []string {
	r := flagRow(k.flag)
	byDefault, text := "", r.text
	if m := defaultInText.FindStringSubmatch(text); m != nil {
		byDefault, text = m[1], strings.Replace(text, m[0], "", 1)
		if byDefault != "none" && !strings.Contains(byDefault, " ") || strings.HasPrefix(byDefault, "/") {
			byDefault = "`" + strings.ReplaceAll(byDefault, ", ", "`<br>`") + "`"
		}
	}
	_, value, _ := strings.Cut(r.name, " --"+k.flagName()+" ")
	if !strings.HasPrefix(r.name, "-o") {
		_, value, _ = strings.Cut(r.name, " ")
	}
	switch {
	case k.flag.Value.Type() == "bool":
		value = "true or false"
		if byDefault == "" {
			byDefault = "`false`"
		}
	case strings.Contains(value, "|"):
		value = "`" + strings.ReplaceAll(value, "|", "`, `") + "`"
	case strings.ToUpper(value) == value && value != "URL":
		value = code(value)
	}
	if strings.Contains(text, "; repeatable") {
		value, text = "list of "+value, strings.Replace(text, "; repeatable", "", 1)
	}
	return []string{code(k.inTable()), code("--"+k.flagName()) + "<br>" + code(k.envVar()), value, byDefault, p.marked(text)}
}

type fileTable struct {
	header, about string
	table         any
}

// fileTables are those that only the file has.
func fileTables() []fileTable {
	return []fileTable{
		{"[limits]", "Limits on peer connections and their memory.", limitsConfig{}},
		{"[[limits.schedule]]", "Bandwidth limits by time of day. The first matching schedule applies.", windowConfig{}},
		{"[door]", "Resource limits for clients of the node's registry.", registryConfig{}},
		{"[upstream]", "Settings for pulling from other registries.", upstreamConfig{}},
		{"[notifications]", "Limits on stored registry notifications and their statistics.", notificationsConfig{}},
		{"[[notifications.endpoints]]", "Up to 16 webhooks for events of the node's own registry.", endpointsConfig{}},
		{"[[journal.endpoints]]", "Up to 16 services that receive this machine's journal entries.", journalEndpointConfig{}},
		{"[[news.endpoints]]", "Up to 16 services that receive news of your images. The format can also be `text`: a plain line for each item.", journalEndpointConfig{}},
	}
}

// dockchain run accepts the manual's example configuration.
func TestExampleConfiguration(t *testing.T) {
	t.Parallel()
	g, o, err := resolved(t, nil, "--config", exampleConfig, "--home", filepath.Join(t.TempDir(), "home"))
	if err != nil {
		t.Fatal(err)
	}
	if err := o.configure(g); err != nil {
		t.Error(err)
	}
	if len(o.node.Bootstrap) == 0 || o.node.Storage.Quota == 0 || len(o.node.Bandwidth.Schedule) == 0 {
		t.Errorf("not all of it was read: %+v", o.node)
	}
}

// configuration.md documents every key with a description and a sample value.
func TestEveryKeyIsExplained(t *testing.T) {
	t.Parallel()
	tables := map[reflect.Type]bool{ // these have no keys of their own
		reflect.TypeFor[journalConfig](): true,
		reflect.TypeFor[newsConfig]():    true,
	}
	for _, f := range fileTables() {
		tables[reflect.TypeOf(f.table)] = true
		for _, k := range fileKeys(f.table) {
			if k.description == "" || k.sampleValue() == "" {
				t.Errorf("%s %s: its field needs the tags about, and value or example", f.header, k.name)
			}
		}
	}
	var walk func(reflect.Type)
	walk = func(table reflect.Type) {
		for f := range table.Fields() {
			typ := f.Type
			if typ.Kind() == reflect.Slice {
				typ = typ.Elem()
			}
			if typ.Kind() != reflect.Struct || typ.Name() == "" || typ == reflect.TypeFor[fileDuration]() {
				continue
			}
			if !tables[typ] {
				t.Errorf("%s: the page does not tell of this table", f.Name)
			}
			walk(typ)
		}
	}
	walk(reflect.TypeFor[fileConfig]())
}
