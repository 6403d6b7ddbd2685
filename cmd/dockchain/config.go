package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/internal/typed"
)

// maxConfigSize bounds the configuration file, in bytes.
const maxConfigSize = 1 << 20

// fileConfig is the configuration file. A key such as mainline_dht corresponds to the flag --mainline-dht and the
// environment variable DOCKCHAIN_MAINLINE_DHT:
//
//	home = "/srv/dockchain"
//	registry = "127.0.0.1:5000"
//	bootstrap = ["/dns4/seed.example/tcp/4747/p2p/12D3…"]
//	mainline_dht = false
type fileConfig struct {
	Home             *string  `toml:"home"`
	Output           *string  `toml:"output"`
	Network          *string  `toml:"network"`
	Invitation       *string  `toml:"invitation"`
	Registry         *string  `toml:"registry"`
	Mirror           *string  `toml:"mirror"`
	Serve            []string `toml:"serve"`
	ServePublic      *bool    `toml:"serve_public"`
	RegistryCert     *string  `toml:"registry_cert"`
	RegistryKey      *string  `toml:"registry_key"`
	RegistryHtpasswd *string  `toml:"registry_htpasswd"`
	RegistryReaders  *string  `toml:"registry_readers"`
	PublishPushes    []string `toml:"publish_pushes"`
	RegistryCA       *string  `toml:"registry_ca"`
	LoginsFor        *string  `toml:"logins_for"`
	RegistryHost     []string `toml:"registry_host"`
	API              *string  `toml:"api"`
	Metrics          *string  `toml:"metrics"`
	GroupSocket      *string  `toml:"group_socket"`
	APICert          *string  `toml:"api_cert"`
	APIKey           *string  `toml:"api_key"`
	LocalUsers       []string `toml:"local_users"`
	OnlyThisMachine  *bool    `toml:"only_this_machine"`
	Peer             []string `toml:"peer"`
	Reach            *string  `toml:"reach"`
	Relay            *bool    `toml:"relay"`
	RelayBudget      *string  `toml:"relay_budget"`
	PortMapping      *bool    `toml:"port_mapping"`
	EncryptLAN       *bool    `toml:"encrypt_lan"`
	Proxy            *string  `toml:"proxy"`
	NoProxy          []string `toml:"no_proxy"`
	BitTorrent       *string  `toml:"bittorrent"`
	Bootstrap        []string `toml:"bootstrap"`
	Keeper           []string `toml:"keeper"`
	MDNS             *bool    `toml:"mdns"`
	FindPeers        *bool    `toml:"find_peers"`
	Site             *string  `toml:"site"`
	SiteSecret       *string  `toml:"site_secret"`
	SiteCopies       *int     `toml:"site_copies"`
	SiteZone         *string  `toml:"site_zone"`
	LoginValid       *string  `toml:"login_valid"`
	OpenInOutage     []string `toml:"open_in_outage"`
	AcceptPreheat    *bool    `toml:"accept_preheat"`
	OfflineTags      *string  `toml:"offline_tags"`
	MainlineDHT      *bool    `toml:"mainline_dht"`
	MainlineListen   *string  `toml:"mainline_listen"`
	MainlineBoot     []string `toml:"mainline_bootstrap"`
	Tracker          []string `toml:"tracker"`
	LocalDiscovery   *bool    `toml:"local_discovery"`
	WebSeed          []string `toml:"web_seed"`
	CheckNames       *bool    `toml:"check_names"`
	LocalLinks       *bool    `toml:"local_links"`
	WitnessPolicy    *string  `toml:"witness_policy"`
	RequireWitnesses *bool    `toml:"require_witnesses"`
	WitnessMaxAge    *string  `toml:"witness_max_age"`
	FullIndex        *bool    `toml:"full_index"`
	RemoteSearch     *bool    `toml:"remote_search"`
	LogBudget        *string  `toml:"log_budget"`
	Work             *int     `toml:"work"`
	JournalKeep      *string  `toml:"journal_keep"`
	JournalSize      *string  `toml:"journal_size"`
	JournalCopy      []string `toml:"journal_copy"`
	JournalTrustees  []string `toml:"journal_trustees"`
	JournalNeed      *int     `toml:"journal_need"`
	JournalCopiesOf  []string `toml:"journal_copies_of"`
	LogLevel         *string  `toml:"log_level"`
	LogFormat        *string  `toml:"log_format"`
	Events           *string  `toml:"events"`
	EventsCert       *string  `toml:"events_cert"`
	EventsKey        *string  `toml:"events_key"`
	EventsTokenFile  *string  `toml:"events_token_file"`
	WatchDocker      *bool    `toml:"watch_docker"`

	UploadLimit   *string  `toml:"upload_limit"`
	DownloadLimit *string  `toml:"download_limit"`
	ClassLimit    []string `toml:"class_limit"`
	LANLimited    *bool    `toml:"lan_limited"`

	DefaultNetwork string `toml:"default_network"` // the default of the global flag --network

	quotaConfig
	guestsConfig
	datesConfig
	Storage       storageConfig       `toml:"storage"`
	Limits        limitsConfig        `toml:"limits"`
	Notifications notificationsConfig `toml:"notifications"`
	Journal       journalConfig       `toml:"journal"`
	News          newsConfig          `toml:"news"`
	Door          registryConfig      `toml:"door"`
	Upstream      upstreamConfig      `toml:"upstream"`

	values map[string]any // the keys that are set, in their canonical spelling and table
	lines  tomlfile.Lines
	path   string   // path of the file; empty if there is none
	notes  []string // messages about values that were converted to another type
}

// setting is a configuration key with its values from the file. values is nil if the file does not set the key.
type setting struct {
	key    string
	values []string
}

func (c fileConfig) settings() []setting {
	text := func(s *string) []string {
		if s == nil {
			return nil
		}
		return []string{*s}
	}
	truth := func(b *bool) []string {
		if b == nil {
			return nil
		}
		return []string{strconv.FormatBool(*b)}
	}
	number := func(n *int) []string {
		if n == nil {
			return nil
		}
		return []string{strconv.Itoa(*n)}
	}
	all := []setting{
		{"home", text(c.Home)},
		{"output", text(c.Output)},
		{"network", text(c.Network)},
		{"invitation", text(c.Invitation)},
		{"registry", text(c.Registry)},
		{"mirror", text(c.Mirror)},
		{"serve", c.Serve},
		{"serve_public", truth(c.ServePublic)},
		{"registry_cert", text(c.RegistryCert)},
		{"registry_key", text(c.RegistryKey)},
		{"registry_htpasswd", text(c.RegistryHtpasswd)},
		{"registry_readers", text(c.RegistryReaders)},
		{"publish_pushes", c.PublishPushes},
		{"registry_ca", text(c.RegistryCA)},
		{"logins_for", text(c.LoginsFor)},
		{"registry_host", c.RegistryHost},
		{"api", text(c.API)},
		{"metrics", text(c.Metrics)},
		{"group_socket", text(c.GroupSocket)},
		{"local_users", c.LocalUsers},
		{"api_cert", text(c.APICert)},
		{"api_key", text(c.APIKey)},
		{"only_this_machine", truth(c.OnlyThisMachine)},
		{"peer", c.Peer},
		{"reach", text(c.Reach)},
		{"relay", truth(c.Relay)},
		{"relay_budget", text(c.RelayBudget)},
		{"port_mapping", truth(c.PortMapping)},
		{"encrypt_lan", truth(c.EncryptLAN)},
		{"proxy", text(c.Proxy)},
		{"no_proxy", c.NoProxy},
		{"bittorrent", text(c.BitTorrent)},
		{"bootstrap", c.Bootstrap},
		{"keeper", c.Keeper},
		{"mdns", truth(c.MDNS)},
		{"find_peers", truth(c.FindPeers)},
		{"site", text(c.Site)},
		{"site_secret", text(c.SiteSecret)},
		{"site_copies", number(c.SiteCopies)},
		{"site_zone", text(c.SiteZone)},
		{"login_valid", text(c.LoginValid)},
		{"open_in_outage", c.OpenInOutage},
		{"accept_preheat", truth(c.AcceptPreheat)},
		{"offline_tags", text(c.OfflineTags)},
		{"mainline_dht", truth(c.MainlineDHT)},
		{"mainline_listen", text(c.MainlineListen)},
		{"mainline_bootstrap", c.MainlineBoot},
		{"tracker", c.Tracker},
		{"local_discovery", truth(c.LocalDiscovery)},
		{"web_seed", c.WebSeed},
		{"check_names", truth(c.CheckNames)},
		{"local_links", truth(c.LocalLinks)},
		{"witness_policy", text(c.WitnessPolicy)},
		{"require_witnesses", truth(c.RequireWitnesses)},
		{"witness_max_age", text(c.WitnessMaxAge)},
		{"full_index", truth(c.FullIndex)},
		{"remote_search", truth(c.RemoteSearch)},
		{"log_budget", text(c.LogBudget)},
		{"work", number(c.Work)},
		{"journal_keep", text(c.JournalKeep)},
		{"journal_size", text(c.JournalSize)},
		{"journal_copy", c.JournalCopy},
		{"journal_trustees", c.JournalTrustees},
		{"journal_need", number(c.JournalNeed)},
		{"journal_copies_of", c.JournalCopiesOf},
		{"log_level", text(c.LogLevel)},
		{"log_format", text(c.LogFormat)},
		{"events", text(c.Events)},
		{"events_cert", text(c.EventsCert)},
		{"events_key", text(c.EventsKey)},
		{"events_token_file", text(c.EventsTokenFile)},
		{"watch_docker", truth(c.WatchDocker)},
		{"upload_limit", text(c.UploadLimit)},
		{"download_limit", text(c.DownloadLimit)},
		{"class_limit", c.ClassLimit},
		{"lan_limited", truth(c.LANLimited)},
	}
	return slices.Concat(all, c.guestsConfig.settings(text), c.datesConfig.settings(text), c.quotaConfig.settings(), c.Storage.settings(), c.News.settings())
}

func (s setting) flag() string   { return strings.ReplaceAll(s.key, "_", "-") }
func (s setting) envVar() string { return "DOCKCHAIN_" + strings.ToUpper(s.key) }

// resolveSettings sets the flags that are bound to a setting (see bindSettings) and missing from the
// command line. It uses the environment, or else the file. Every key of the file is checked,
// whichever command runs.
func (g *global) resolveSettings(cmd *cobra.Command) error {
	g.configSet = g.configSet || cmd.Flags().Changed("config")
	// Apply the environment even if the file is invalid, because doctor keeps running.
	file, fileErr := g.readConfig(g.configSet)
	g.file = file
	return errors.Join(fileErr, g.applySettings(cmd))
}

// applySettings sets the unset flags of cmd that are bound to a setting, from the environment or else from g.file.
func (g *global) applySettings(cmd *cobra.Command) error {
	for _, s := range g.file.settings() {
		flag := cmd.Flags().Lookup(s.flag())
		if flag == nil || flag.Changed || !isSetting(flag) {
			continue
		}
		values := s.values
		v, ok := g.env(s.envVar())
		inEnvironment := ok && v != ""
		if inEnvironment {
			values = []string{v}
		}
		if values == nil {
			continue
		}
		var err error
		if list, ok := flag.Value.(interface{ Replace([]string) error }); ok {
			if _, splits := list.(*normalizedList); !splits && len(values) == 1 {
				values = strings.FieldsFunc(values[0], func(r rune) bool { return r == ',' })
			}
			err = list.Replace(values)
		} else {
			err = flag.Value.Set(values[0])
		}
		if err != nil {
			from := s.envVar()
			if !inEnvironment {
				table, key, _ := flagLocation(s.key)
				from = tomlfile.JoinKey(table, key)
				if g.file.path != "" { // text that is not saved yet has no lines to look up
					from = "the configuration file: " + g.file.lines.Prefix(from) + from
				}
			}
			return fmt.Errorf("%s: %w", from, err)
		}
	}
	return nil
}

// readConfig reads the configuration file. The default file may be missing. If it cannot be read, for example because
// HOME belongs to another user, readConfig warns once and ignores it. named is true if the user chose the file with
// --config.
func (g *global) readConfig(named bool) (fileConfig, error) {
	var c fileConfig
	path := g.config
	if !named {
		if v, ok := g.env("DOCKCHAIN_CONFIG"); ok && v != "" {
			path, named = v, true
		} else if path = g.configPath(); path == "" {
			return c, nil
		}
	}
	path = g.expandPath(path)
	b, err := readConfigFile(path)
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		if named {
			return c, fmt.Errorf("reading the configuration: %w", err)
		}
		if !errors.Is(err, fs.ErrNotExist) && g.configSkipped == nil {
			g.configSkipped = err
			g.ui.printMarked("dockchain: warning:", toneWarn, " ignoring the default configuration file: "+err.Error())
		}
		return c, nil
	}
	var text string
	if err == nil {
		text, err = typed.Decode(b)
	}
	if err == nil {
		c, err = decodeConfig(text)
	}
	if err != nil {
		return c, fmt.Errorf("reading the configuration: %s: %w", path, err)
	}
	c.path = path
	for i, n := range c.notes {
		c.notes[i] = path + ": " + n
	}
	return c, nil
}

func readConfigFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return typed.ReadRaw(f, maxConfigSize)
}

func (g *global) configPath() string {
	if dir, _ := g.env("XDG_CONFIG_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, "dockchain", "config.toml")
	}
	if home, _ := g.env("HOME"); home != "" {
		return filepath.Join(home, ".config", "dockchain", "config.toml")
	}
	return ""
}
