package setup

import (
	"cmp"
	"encoding/pem"
	"errors"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/internal/rootfs"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// passedKeys are the settings that the node gets unchanged. Everybody can read its copy, so none may hold a secret.
var passedKeys = []string{"capabilities", "dial_timeout", "override_path", "skip_verify"}

// passedOnDir returns the directory in which the node looks for client's registry settings.
func (o Options) passedOnDir(client string) string {
	if o.User != nil {
		return filepath.Join(hoststoml.PassedOnDir(o.User.Config), client)
	}
	return filepath.Join(hoststoml.PassedOnDir(filepath.Join(o.Root, "etc")), client)
}

// isPassedOn reports whether the file at path is for the node, and not for a client.
func isPassedOn(path string) bool {
	return strings.HasSuffix(filepath.Dir(filepath.Dir(path)), hoststoml.PassedOnDir("/"))
}

// canPassOn reports whether the node reads passedOnDir. A user must not decide what another user's node trusts.
func (o Options) canPassOn() bool {
	return !o.Plain && !o.NodeElsewhere && (o.User == nil || !o.NodeOfOtherUser)
}

// registrySettings say how a client reaches one registry without the node.
type registrySettings struct {
	hostsConfig
	host        string
	isInherited bool   // from daemon.json
	dir         string // the folder that they come from, or ""
}

// settingsOf returns the client's settings for host. old is the undo record of the previous setup.
func (d hostDirs) settingsOf(host string, o Options, old record) (s registrySettings, err error) {
	s.host = host
	if s.dir, err = d.find(host, old); err != nil {
		return s, err
	}
	if s.hostsConfig, err = loadHostsConfig(s.dir, true, old); err != nil {
		return s, err
	}
	// The node accepts any registry on loopback by itself.
	if d.inherited != nil && len(s.hosts) == 0 && s.server() == "" && !IsLocal(host) && !IsLocal(host+":443") {
		maps.Copy(s.topLevel, d.inherited(host).topLevel)
		s.hosts, s.isInherited = d.inherited(host).hosts, true
	}
	s.hosts = slices.DeleteFunc(s.hosts, func(e hostEntry) bool { return o.isNode(endpointAt(e.url).Addr) })
	if o.isNode(endpointAt(s.server()).Addr) {
		clear(s.topLevel)
	}
	s.simplifyServer()
	return s, nil
}

func (o Options) isNode(addr string) bool {
	return localName(addr) == localName(o.Registry) || localName(addr) == localName(o.Mirror)
}

func (h hostsConfig) server() string {
	server, _ := h.topLevel["server"].(string)
	return server
}

// simplifyServer makes the last [host] table the server if both are the registry itself. Such a table usually has the
// only settings that work, and the node takes only the server's word that an image is missing or private.
func (s *registrySettings) simplifyServer() {
	if !s.isItself(s.server()) {
		return
	}
	if last := len(s.hosts) - 1; last >= 0 && s.isItself(s.hosts[last].url) {
		s.topLevel, s.hosts = withValue(s.hosts[last].settings, s.hosts[last].url, "server"), s.hosts[:last]
		delete(s.topLevel, "capabilities")
	}
	if !strings.HasPrefix(s.server(), "http://") && !IsLocal(s.host) {
		delete(s.topLevel, "server")
		delete(s.topLevel, "override_path")
	}
}

// apiAddress returns the host and path of a URL in hosts.toml, without their defaults.
func apiAddress(address string) string {
	return strings.TrimSuffix(strings.TrimSuffix(strings.TrimSuffix(hostOf(address), "/"), "/v2"), ":443")
}

// isItself reports whether address, from hosts.toml, is the registry and no alias or mirror.
func (s registrySettings) isItself(address string) bool {
	address = apiAddress(address)
	return address == "" || address == apiAddress(s.host) || (s.host == "docker.io" && address == "registry-1.docker.io")
}

// aliases returns the other addresses at which the client asks for the registry's images, in order.
func (s registrySettings) aliases() (all []string) {
	for _, e := range append(slices.Clip(s.hosts), hostEntry{url: s.server()}) {
		if !s.isItself(e.url) {
			all = append(all, apiAddress(withoutSecrets(e.url)))
		}
	}
	return all
}

// withoutSecrets returns a URL from hosts.toml without its password and query, which containerd ignores.
func withoutSecrets(address string) string {
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String()
}

// ownAliases is aliases, but without the mirrors of a public registry, which have the same images.
func (s registrySettings) ownAliases() []string {
	if (s.host == defaultHostDir || slices.Contains(hoststoml.PublicRegistries(), s.host)) && s.isItself(s.server()) {
		return nil
	}
	return s.aliases()
}

// hasSecretPath reports whether an alias has a path that other users cannot read. It may hold a token.
func (s registrySettings) hasSecretPath() bool {
	info, err := os.Stat(filepath.Join(s.dir, hostsTOML))
	hasPath := func(alias string) bool { return strings.Contains(alias, "/") }
	return err == nil && info.Mode()&0o004 == 0 && slices.ContainsFunc(s.aliases(), hasPath)
}

// obstacle says why the node cannot use the registry as client does, and how to fix that. Both are empty if it can.
func (s registrySettings) obstacle(client string, o Options) (cause, fix string) {
	if aliases := s.ownAliases(); (!o.canPassOn() || s.hasSecretPath()) && len(aliases) > 0 {
		return "the node does not get its alias " + aliases[0], "add that to the node's setting upstream.instead"
	}
	if other := s.conflictingClient(client, o); other != "" {
		return "the node follows " + other + ", which has other servers for it",
			"give both clients the same hosts.toml, and undo and repeat their setups"
	}
	for _, table := range s.tables() {
		if len(keysOf(table["header"])) > 0 {
			return "the node does not get its headers", "give the node a login of its own"
		}
		if table["client"] != nil && !s.nodeHasKey(o) {
			return "the node does not get its client certificate",
				"let the node's user read a NAME.cert and NAME.key in /etc/docker/certs.d/" + s.host
		}
	}
	return "", ""
}

// nodeHasKey reports whether the node finds a client certificate for the registry by itself.
func (s registrySettings) nodeHasKey(o Options) bool {
	for _, dir := range []string{s.dir, filepath.Join(o.Root, dockerCerts, s.host)} {
		certs, _ := filepath.Glob(filepath.Join(dir, "*.cert"))
		for _, cert := range certs {
			key, err := os.Stat(strings.TrimSuffix(cert, ".cert") + ".key")
			if err == nil && filepath.Base(dir) == s.host && (!o.NodeOfOtherUser || key.Mode()&0o044 != 0) {
				return o.canPassOn()
			}
		}
	}
	return false
}

// forNode returns the node's copy of s, and the CA files that it names.
func (s registrySettings) forNode(root string) (text string, cas map[string]string) {
	cas = map[string]string{}
	filter := func(table map[string]any) map[string]any {
		kept := map[string]any{}
		for _, key := range passedKeys {
			if table[key] != nil {
				kept[key] = table[key]
			}
		}
		if bundle := s.readCAs(root, table); bundle != "" {
			name := hash([]byte(bundle))[:16] + ".pem"
			kept["ca"], cas[name] = name, bundle
		}
		return kept
	}
	out := hostsConfig{topLevel: filter(s.topLevel)}
	if s.server() != "" {
		out.topLevel["server"] = withoutSecrets(s.server())
	}
	for _, e := range s.hosts {
		address := withoutSecrets(e.url)
		if !slices.ContainsFunc(out.hosts, func(e hostEntry) bool { return e.url == address }) {
			out.hosts = append(out.hosts, hostEntry{address, filter(e.settings)})
		}
	}
	above, below := out.lines("", "", nil)
	return above + below, cas
}

// readCAs returns the certificates in the files that table names as ca. Such a file may also hold a key.
func (s registrySettings) readCAs(root string, table map[string]any) (bundle string) {
	for _, path := range stringList(asList(table["ca"])) {
		if !filepath.IsAbs(path) {
			path = filepath.Join(strings.TrimPrefix(s.dir, root), path)
		}
		text, _ := rootfs.ReadFile(root, path) // the client's pulls report a missing file
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			if block.Type == "CERTIFICATE" {
				bundle += string(pem.EncodeToMemory(&pem.Block{Type: block.Type, Bytes: block.Bytes}))
			}
		}
	}
	return bundle
}

// passOn adds to p the node's copy of the client's settings for host, or a note on what the node lacks. old is the undo
// record of the previous setup.
func (d hostDirs) passOn(p *Plan, host string, o Options, old record) error {
	s, err := d.settingsOf(host, o, old)
	if err != nil || o.isNode(host) {
		return err
	}
	if cause, fix := s.obstacle(p.Client, o); cause != "" {
		p.note("pulls from %s may fail, because %s: %s", host, cause, fix)
	}
	text, cas := s.forNode(o.Root)
	if !o.canPassOn() && text != "" {
		p.note("the node does not get the settings of %s: it needs its own CA, or its setting upstream.insecure", host)
		p.note("if it is another user's node on this machine, repeat the setup with its --home")
	}
	fallback, _ := d.settingsOf(defaultHostDir, o, old) // editing _default reports the error
	hidesDefault := len(fallback.topLevel)+len(fallback.hosts) > 0
	if !o.canPassOn() || (text == "" && !hidesDefault) || s.hasSecretPath() || s.conflictingClient(p.Client, o) != "" {
		return nil
	}
	p.note("the node gets the CAs, aliases and insecure registries of %s, and uses them for all its clients", p.Client)
	for _, name := range slices.Sorted(maps.Keys(cas)) {
		if err := p.replace(filepath.Join(o.passedOnDir(p.Client), name), cas[name]); err != nil {
			return err
		}
	}
	return p.replace(filepath.Join(o.passedOnDir(p.Client), host+".toml"), d.sourceComments(s, o)+text)
}

// sourceComments names the files that s comes from, so that the node notices when trust is removed there.
func (d hostDirs) sourceComments(s registrySettings, o Options) (text string) {
	line := func(prefix, path string) string {
		return prefix + filepath.Join("/", strings.TrimPrefix(path, o.Root)) + "\n"
	}
	if len(s.aliases()) > 0 && !s.isInherited && !o.Strict { // that replaces the client's file
		text += line(hoststoml.SourcePrefix, filepath.Join(s.dir, hostsTOML))
	}
	text += line(hoststoml.FolderPrefix, cmp.Or(s.dir, filepath.Join(d.read[0], s.host)))
	switch {
	case !s.isInherited:
	case d.daemon == "":
		text += hoststoml.DaemonPrefix + hoststoml.DaemonFlags + "\n"
	default:
		text += line(hoststoml.DaemonPrefix, d.daemon)
	}
	return text
}

// replace adds to p a file that only setup writes, unless p has it.
func (p *Plan) replace(path, text string) error {
	current, err := p.read(path)
	if err == nil && !p.has(path) {
		p.add(File{Path: path, current: current, after: []byte(wrapInMarkers(text))})
	}
	return err
}

// bypassMarker is the first line of a block that does not name the node.
const bypassMarker = "# the node cannot use this registry\n"

// bypass leaves the registry of s to the client. One without a folder gets one, so that _default does not apply.
func (d hostDirs) bypass(p *Plan, s registrySettings, old record) error {
	dir := filepath.Join(d.read[0], s.host)
	if hostOfFolder(filepath.Base(s.dir)) == s.host || p.has(filepath.Join(dir, hostsTOML)) {
		return nil
	}
	above, below := s.lines(s.dir, dir, nil)
	return p.edit(filepath.Join(dir, hostsTOML), tomlBlock{lines: bypassMarker + above + below}, old)
}

// openToNode lets a node of another user reach f if it is passed on, whatever the umask is. It changes only the
// directories that setup has created.
func (f File) openToNode(created []string) (err error) {
	for _, dir := range created {
		if isPassedOn(f.Path) && f.after != nil && strings.HasPrefix(f.Path, dir+"/") {
			err = errors.Join(err, os.Chmod(dir, 0o755))
		}
	}
	return err
}
