package typed

import (
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

const addressHint = "use HOST:PORT, such as 127.0.0.1:5000"

// Listen normalizes a listen address to HOST:PORT. It accepts "127.0.0.1:5000", "localhost:5000", ":5000" (all
// interfaces), "http://127.0.0.1:5000/", "[::1]:5000" and "::1:5000". A bare host or port is completed from usual, the
// default address. "off" and "none" yield "", which disables the listener.
func Listen(s, usual string) (string, error) {
	word := Word(s)
	if word == "" || isNone(word) || strings.EqualFold(word, "false") {
		return "", nil
	}
	scheme, rest := cutScheme(word)
	if scheme == "https" {
		return "", syntaxError("the address", s, "write "+strings.TrimRight(rest, "/")+" without https://; a certificate makes it speak TLS")
	}
	host, port, why := splitHostPort(rest)
	if why != "" {
		return "", syntaxError("the address", s, why)
	}
	usualHost, usualPort, _ := net.SplitHostPort(usual)
	switch {
	case port == "" && usualPort == "":
		return "", syntaxError("the address", s, "it has no port: write "+net.JoinHostPort(host, "PORT"))
	case port == "":
		port = usualPort
	case host == "" && !strings.Contains(rest, ":"): // only a port was given
		if host = usualHost; host == "" {
			host = "127.0.0.1"
		}
	}
	return net.JoinHostPort(strings.TrimPrefix(host, "*"), port), nil
}

// schemes matches a leading URL scheme, even if one of its slashes is missing.
var schemes = lazyregexp.New(`^(?i:(https?|tcp|udp|ws)://?)`)

func cutScheme(s string) (scheme, rest string) {
	m := schemes().FindStringSubmatch(s)
	if m == nil {
		return "", s
	}
	return strings.ToLower(m[1]), s[len(m[0]):]
}

var (
	hostNameRegexp = lazyregexp.New(`^[a-z0-9_]([a-z0-9_.-]*[a-z0-9_.])?$`)
	zonedIPRegexp  = lazyregexp.New(`^[0-9a-f.:]+(%[a-z0-9_.-]+)?$`) // an IP address
	digitsRegexp   = lazyregexp.New(`^[0-9]+$`)
	portNameRegexp = lazyregexp.New(`^[a-zA-Z][a-zA-Z0-9-]*$`)
)

// splitHostPort leniently splits an address in which the host or port may be missing. The host "*" means all
// interfaces. For invalid input, why is a hint for the user.
func splitHostPort(s string) (host, port, why string) {
	s = strings.TrimRight(s, "/")
	if fields := strings.Fields(s); len(fields) == 2 && digitsRegexp().MatchString(fields[1]) { // HOST PORT
		s = strings.TrimRight(fields[0], ":") + ":" + fields[1]
	}
	switch {
	case strings.Contains(s, "/"):
		return "", "", addressHint + ", without a path"
	case digitsRegexp().MatchString(s):
		port = s
	case strings.Count(s, ":") > 1 && !strings.Contains(s, "["):
		host, port, why = bareIPv6(s)
	case strings.HasPrefix(s, "[") && strings.HasSuffix(s, "]"):
		host = s[1 : len(s)-1]
	case strings.Contains(s, ":"):
		var err error
		if host, port, err = net.SplitHostPort(s); err != nil {
			return "", "", addressHint
		}
	default:
		host = s
	}
	host = strings.ToLower(host)
	switch _, err := netip.ParseAddr(host); {
	case why != "":
		return "", "", why
	case err == nil && zonedIPRegexp().MatchString(host), host == "", host == "*":
	case !hostNameRegexp().MatchString(host), digitsRegexp().MatchString(host):
		return "", "", addressHint
	}
	if n, err := strconv.ParseUint(port, 10, 16); port != "" && err != nil && !portNameRegexp().MatchString(port) {
		return "", "", "a port is a number from 0 to 65535"
	} else if err == nil {
		port = strconv.FormatUint(n, 10)
	}
	return host, port, ""
}

// bareIPv6 splits an IPv6 address without brackets into host and port. Its last group may be a port, as in the output
// of netstat and ss. For invalid or ambiguous input, why is a hint for the user.
func bareIPv6(s string) (host, port, why string) {
	at := strings.LastIndexByte(s, ':')
	head, tail := s[:at], s[at+1:]
	before, err := netip.ParseAddr(head)
	_, wholeErr := netip.ParseAddr(s)
	switch {
	case err == nil && (wholeErr != nil || before.IsLoopback() || before.IsUnspecified()):
		return head, tail, ""
	case err == nil:
		return "", "", "it can mean two things: write [" + head + "]:" + tail + " or [" + s + "]:PORT"
	case head == ":" && len(tail) > 1: // ::5000
		return "::", tail, ""
	case wholeErr == nil:
		return s, "", ""
	}
	return "", "", addressHint
}

// Host parses a host name, dropping any URL scheme and port.
func Host(s string) (string, error) {
	_, rest := cutScheme(Word(s))
	host, _, why := splitHostPort(rest)
	if why != "" || host == "" || host == "*" {
		return "", syntaxError("the name", s, "use the name of one host, such as hub.example")
	}
	return strings.TrimSuffix(host, "."), nil
}

// Dial normalizes a remote address to HOST:PORT, using usualPort if s has no port.
func Dial(s, usualPort string) (string, error) {
	_, rest := cutScheme(Word(s))
	host, port, why := splitHostPort(rest)
	if port == "" {
		port = usualPort
	}
	if why != "" || host == "" || host == "*" {
		return "", syntaxError("the address", s, addressHint)
	}
	return net.JoinHostPort(host, port), nil
}

// peerPort is the default port for peer-to-peer connections.
const peerPort = "4747"

// PeerListen parses a peer-to-peer listen address into multiaddrs. s is a multiaddr, or HOST:PORT, which yields both
// TCP and QUIC.
func PeerListen(s string) ([]string, error) {
	word := Word(s)
	if a, ok := normalizeMultiaddr(word); ok {
		return []string{a}, nil
	}
	usual := "0.0.0.0:" + peerPort
	address, err := Listen(word, usual)
	if err != nil || address == "" {
		return nil, err
	}
	host, port, _ := net.SplitHostPort(address)
	switch host {
	case "":
		host = "0.0.0.0"
	case "localhost":
		host = "127.0.0.1"
	}
	if _, err := netip.ParseAddr(host); err != nil {
		return nil, syntaxError("the address", s, "use an IP address of this machine, such as /ip4/0.0.0.0/tcp/"+port)
	}
	ip := ipPart(host)
	return []string{ip + "/tcp/" + port, ip + "/udp/" + port + "/quic-v1"}, nil
}

// PeerAddress converts a peer's address to a multiaddr. s is a multiaddr that includes the peer ID, or
// HOST:PORT/p2p/ID.
func PeerAddress(s string) (string, error) {
	word := Word(s)
	const where = "; on that node, dockchain status --all shows it as address"
	address, id, _ := strings.Cut(word, "/p2p/")
	if a, ok := normalizeMultiaddr(word); ok {
		if !strings.Contains(a, "/p2p/") && !strings.Contains(a, "/ipfs/") {
			return "", syntaxError("the address", s, "the node's id is missing: use "+strings.TrimRight(a, "/")+"/p2p/ID"+where)
		}
		return a, nil
	}
	if strings.HasPrefix(word, "12D3KooW") || strings.HasPrefix(word, "Qm") {
		return "", syntaxError("the address", s, "this is only the node's id: use /ip4/ADDRESS/tcp/"+peerPort+"/p2p/"+word+where)
	}
	address, err := Dial(address, peerPort)
	if err != nil {
		return "", syntaxError("the address", s, "use /ip4/ADDRESS/tcp/PORT/p2p/ID"+where)
	}
	host, port, _ := net.SplitHostPort(address)
	full := ipPart(host) + "/tcp/" + port + "/p2p/"
	if id = strings.Trim(id, "/"); id == "" {
		return "", syntaxError("the address", s, "the node's id is missing: use "+full+"ID"+where)
	}
	return full + id, nil
}

// JoinAddress converts the address of a node to join to a multiaddr. s is HOST, HOST:PORT or a multiaddr. The peer ID
// is optional.
func JoinAddress(s string) (string, error) {
	word := Word(s)
	if a, ok := normalizeMultiaddr(word); ok {
		if a = strings.TrimRight(a, "/"); a == "" {
			return "", syntaxError("the address", s, addressHint)
		}
		return a, nil
	}
	if strings.Contains(word, "/p2p/") || strings.HasPrefix(word, "12D3KooW") || strings.HasPrefix(word, "Qm") {
		return PeerAddress(s)
	}
	address, err := Dial(word, peerPort)
	if err != nil {
		return "", err
	}
	host, port, _ := net.SplitHostPort(address)
	if _, err := strconv.ParseUint(port, 10, 16); err != nil { // a service name instead of a port number
		return "", syntaxError("the address", s, addressHint)
	}
	return ipPart(host) + "/tcp/" + port, nil
}

// ipPart returns the /ip4, /ip6 or /dns multiaddr component for host.
func ipPart(host string) string {
	switch ip, err := netip.ParseAddr(host); {
	case err != nil:
		return "/dns/" + host
	case ip.Is4():
		return "/ip4/" + host
	}
	return "/ip6/" + host
}

var multiaddrRegexp = lazyregexp.New(`^/?(?i:ip4|ip6|dns|dns4|dns6|dnsaddr)/`)

// normalizeMultiaddr reports whether s looks like a multiaddr and, if so, lower-cases it up to the first peer ID or
// certificate hash.
func normalizeMultiaddr(s string) (string, bool) {
	if !strings.HasPrefix(s, "/") && !multiaddrRegexp().MatchString(s) {
		return "", false
	}
	end := len(s)
	for _, id := range []string{"/p2p/", "/ipfs/", "/certhash/"} {
		if i := strings.Index(strings.ToLower(s), id); i >= 0 {
			end = min(end, i+len(id))
		}
	}
	return "/" + strings.TrimPrefix(strings.ToLower(s[:end]), "/") + s[end:], true
}

// URL cleans up a user-entered URL. It requires a scheme, lower-cases that, and escapes spaces.
func URL(s string) (string, error) {
	word := strings.ReplaceAll(Word(s), " ", "%20")
	scheme, rest, ok := strings.Cut(word, "://")
	if !ok {
		return "", syntaxError("the URL", s, "it has no scheme: write https://"+word)
	}
	return strings.ToLower(scheme) + "://" + rest, nil
}

// nextURLRegexp matches the separator and scheme that start the next URL in a list.
var nextURLRegexp = lazyregexp.New(`[,; ]+[a-zA-Z][a-zA-Z0-9]*://`)

// URLs splits a list of URLs separated by commas, semicolons or spaces. It does not split at a comma inside a URL.
func URLs(s string) (all []string) {
	s = Word(s)
	for s != "" {
		end, next := len(s), len(s)
		if m := nextURLRegexp().FindStringIndex(s); m != nil {
			end = m[0]
			next = end + len(s[end:]) - len(strings.TrimLeft(s[end:], ",; "))
		}
		if one := strings.TrimRight(s[:end], ",; "); one != "" {
			all = append(all, one)
		}
		s = s[next:]
	}
	return all
}

// Folder cleans up a user-entered URL of a directory, as [URL] does. It adds a trailing slash unless the URL has a
// query or fragment.
func Folder(s string) (string, error) {
	u, err := URL(s)
	if err == nil && !strings.HasSuffix(u, "/") && !strings.ContainsAny(u, "?#") {
		u += "/"
	}
	return u, err
}

// Site normalizes a registry's name or URL to the HOST or HOST:PORT form used in image references.
func Site(s string) (string, error) {
	scheme, rest := cutScheme(Word(s))
	host, port, why := splitHostPort(strings.TrimSuffix(rest, "/v2/"))
	if why != "" || host == "" || host == "*" {
		return "", syntaxError("the registry", s, "use HOST or HOST:PORT, such as quay.io")
	}
	if scheme == "https" && port == "443" {
		port = ""
	}
	return strings.TrimSuffix(net.JoinHostPort(host, port), ":"), nil // IPv6 needs brackets even without a port
}
