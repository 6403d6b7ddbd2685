package machine

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// A Host is a mirror or the server in a hosts.toml.
type Host struct {
	// URL is the root of the API, such as https://mirror.example/v2. It is nil for the registry itself.
	URL *url.URL
	// IsDeclared means that the client's own file has the host's address. It is set only for passed-on settings.
	IsDeclared bool
	// TryTLS means that HTTPS is tried first, although URL has the scheme http.
	TryTLS bool
	// Pull means that the host serves content by digest, and Resolve that it is trusted to resolve tags.
	Pull, Resolve bool
	Header        http.Header   // sent with each request; may contain credentials
	DialTimeout   time.Duration // 0 for the default
	TLS           TLS
	// Rewrite maps regular expressions to their replacements in the names of repositories, as in k3s and rke2.
	Rewrite map[string]string
}

// Repository returns the name that repo has at h. As in k3s, the first expression that changes the name applies, and
// invalid ones are skipped. k3s tries them in random order; here they are sorted.
func (h Host) Repository(repo string) string {
	for _, pattern := range slices.Sorted(maps.Keys(h.Rewrite)) {
		if re, err := regexp.Compile(pattern); err == nil {
			if renamed := re.ReplaceAllString(repo, h.Rewrite[pattern]); renamed != repo {
				return renamed
			}
		}
	}
	return repo
}

// ErrUnknownKey means that the node cannot know which images containerd would get from a registry.
var ErrUnknownKey = errors.New("the machine's hosts.toml has a key that dockchain does not know")

// checkKeys returns ErrUnknownKey if text is TOML, and has such a key.
func checkKeys(text []byte) error {
	var top map[string]any
	var file struct{ Host map[string]map[string]any }
	if toml.Unmarshal(text, &top) != nil || toml.Unmarshal(text, &file) != nil {
		return nil
	}
	if keys := hoststoml.UnknownKeys(append(slices.Collect(maps.Values(file.Host)), top)...); keys != nil {
		return fmt.Errorf("%w: %q", ErrUnknownKey, keys[0])
	}
	return nil
}

// hostTable holds the keys of a [host."URL"] table. At the top of the file, they apply to the server.
type hostTable struct {
	Capabilities []string          `toml:"capabilities"`
	CA           any               `toml:"ca"`     // a file, or a list of files
	Client       any               `toml:"client"` // a file, or a list of files and [certificate, key] pairs
	SkipVerify   *bool             `toml:"skip_verify"`
	Header       map[string]any    `toml:"header"` // strings, or lists of strings
	OverridePath bool              `toml:"override_path"`
	DialTimeout  string            `toml:"dial_timeout"`
	Rewrite      map[string]string `toml:"rewrite"`
}

// parseHosts returns the mirrors in a hosts.toml, followed by its server. File names are relative to dir.
func parseHosts(text []byte, dir string) ([]Host, error) {
	var file struct {
		hostTable
		Server  string               `toml:"server"`
		Mirrors map[string]hostTable `toml:"host"`
	}
	if err := toml.Unmarshal(text, &file); err != nil {
		return nil, err
	}
	var hosts []Host
	for _, address := range mirrorOrder(text) {
		mirror, err := file.Mirrors[address].host(address, dir)
		if err != nil {
			return nil, err
		}
		hosts = append(hosts, mirror)
	}
	server, err := file.host(file.Server, dir)
	if err != nil {
		return nil, err
	}
	if server.URL == nil { // containerd ignores the capabilities of an implicit server
		server.Pull, server.Resolve = true, true
	}
	return append(hosts, server), nil
}

// mirrorOrder returns the addresses of the [host."URL"] tables in the order of the file, which decoding loses.
func mirrorOrder(text []byte) (addresses []string) {
	var p unstable.Parser
	for p.Reset(text); p.NextExpression(); {
		if p.Expression().Kind != unstable.Table {
			continue
		}
		key := p.Expression().Key()
		if !key.Next() || string(key.Node().Data) != "host" || !key.Next() {
			continue
		}
		if address := string(key.Node().Data); address != "" && !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// host returns the Host at address with the settings in t.
func (t hostTable) host(address, dir string) (h Host, _ error) {
	var errs [5]error
	h.URL, errs[0] = t.apiRoot(address)
	h.Pull, h.Resolve, errs[1] = t.capabilities()
	h.Header, errs[2] = t.header()
	h.DialTimeout, errs[3] = time.ParseDuration(cmp.Or(t.DialTimeout, "0"))
	h.TLS, errs[4] = t.tls(dir)
	h.Rewrite = t.Rewrite
	hasTLS := t.CA != nil || t.Client != nil || t.SkipVerify != nil
	h.TryTLS = hasTLS && h.URL != nil && h.URL.Scheme == "http" && h.URL.Port() != "80"
	return h, errors.Join(errs[:]...)
}

// apiRoot returns the URL to which repository names are appended, or nil if address names no host.
func (t hostTable) apiRoot(address string) (*url.URL, error) {
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return nil, err
	}
	root := strings.TrimSuffix(path.Clean("/"+u.Path), "/")
	if !t.OverridePath && !strings.HasSuffix(root, "/v2") {
		root += "/v2"
	}
	return &url.URL{Scheme: u.Scheme, Host: strings.ToLower(u.Host), Path: root}, nil
}

func (t hostTable) capabilities() (pull, resolve bool, _ error) {
	if len(t.Capabilities) == 0 {
		return true, true, nil
	}
	for _, name := range t.Capabilities {
		switch strings.ToLower(name) {
		case "pull":
			pull = true
		case "resolve":
			resolve = true
		case "push", "referrers": // containerd 2.2 added the latter
		default:
			return false, false, fmt.Errorf("unknown capability %q", name)
		}
	}
	return pull, resolve, nil
}

func (t hostTable) header() (header http.Header, err error) {
	header = http.Header{}
	for name, value := range t.Header {
		if header[http.CanonicalHeaderKey(name)], err = asStrings(value); err != nil {
			return nil, fmt.Errorf("header %s: %w", name, err)
		}
	}
	return header, nil
}

func (t hostTable) tls(dir string) (TLS, error) {
	abs := func(file string) string {
		if filepath.IsAbs(file) {
			return file
		}
		return filepath.Join(dir, file)
	}
	out := TLS{SkipVerify: t.SkipVerify != nil && *t.SkipVerify}
	cas, err := asStrings(t.CA)
	if err != nil {
		return TLS{}, fmt.Errorf("ca: %w", err)
	}
	for _, file := range cas {
		out.CAs = append(out.CAs, abs(file))
	}
	for _, client := range asList(t.Client) {
		files, err := asStrings(client)
		if err != nil || len(files) < 1 || len(files) > 2 {
			return TLS{}, errors.New("client: want a file, or a certificate and its key")
		}
		out.Clients = append(out.Clients, KeyPair{Cert: abs(files[0]), Key: abs(cmp.Or(files[len(files)-1], files[0]))})
	}
	return out, nil
}

// asList returns the elements of a TOML array. Any other value is a list of one.
func asList(value any) []any {
	if list, ok := value.([]any); ok || value == nil {
		return list
	}
	return []any{value}
}

func asStrings(value any) (all []string, _ error) {
	for _, element := range asList(value) {
		s, ok := element.(string)
		if !ok {
			return nil, fmt.Errorf("want a string, not %T", element)
		}
		all = append(all, s)
	}
	return all, nil
}
