package typed

import (
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

const addressHint = "use HOST:PORT, such as 127.0.0.1:5000"

// Listen reads where to listen, as HOST:PORT: "127.0.0.1:5000", "localhost:5000", ":5000" for
// all of the machine's addresses, "http://127.0.0.1:5000/", "[::1]:5000" and "::1:5000".
// usual is where it is listened by default, which has the port of a host alone, and the
// host of a port alone. off and none are "", which turns a listener off.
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
	case host == "" && !strings.Contains(rest, ":"): // a port alone
		if host = usualHost; host == "" {
			host = "127.0.0.1"
		}
	}
	return net.JoinHostPort(strings.TrimPrefix(host, "*"), port), nil
}

// schemes begin URLs, also where one slash of them was lost.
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

// splitHostPort takes an address apart, of which either may be missing; * is each address.
// why is what is wrong with it.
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

// bareIPv6 takes an address of IPv6 apart that has no brackets: the last part of it may be
// a port, as netstat and ss write it.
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

// Host reads the name of a host, also where it was copied out of a URL. A port after it is
// left out.
func Host(s string) (string, error) {
	_, rest := cutScheme(Word(s))
	host, _, why := splitHostPort(rest)
	if why != "" || host == "" || host == "*" {
		return "", syntaxError("the name", s, "use the name of one host, such as hub.example")
	}
	return strings.TrimSuffix(host, "."), nil
}

// Dial reads the address of another program, HOST:PORT, with a usual port.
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

// peerPort is where nodes listen for one another.
const peerPort = "4747"

// PeerListen reads where other nodes connect: a multiaddr, or HOST:PORT for TCP and QUIC
// there.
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

// PeerAddress reads the address of another node: a multiaddr that ends in its id, or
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

// JoinAddress reads where other nodes are: HOST:PORT, HOST alone, or a multiaddr, with or
// without the id of the node there.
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
	if _, err := strconv.ParseUint(port, 10, 16); err != nil { // the name of a service
		return "", syntaxError("the address", s, addressHint)
	}
	return ipPart(host) + "/tcp/" + port, nil
}

// ipPart is how a multiaddr begins.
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

// normalizeMultiaddr knows a text that is meant as one, and writes its protocols in lower case. What
// is an id stays as it is.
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

// URL reads the address of a web server or a tracker.
func URL(s string) (string, error) {
	word := strings.ReplaceAll(Word(s), " ", "%20")
	scheme, rest, ok := strings.Cut(word, "://")
	if !ok {
		return "", syntaxError("the URL", s, "it has no scheme: write https://"+word)
	}
	return strings.ToLower(scheme) + "://" + rest, nil
}

// nextURLRegexp is where another URL begins in a list.
var nextURLRegexp = lazyregexp.New(`[,; ]+[a-zA-Z][a-zA-Z0-9]*://`)

// URLs is a list of URLs as it was typed into one value. A comma inside a URL ends none.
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

// Folder is a URL below which files lie: it ends in a slash.
func Folder(s string) (string, error) {
	u, err := URL(s)
	if err == nil && !strings.HasSuffix(u, "/") && !strings.ContainsAny(u, "?#") {
		u += "/"
	}
	return u, err
}

// Site reads the name of a registry as images have it before their own: HOST or HOST:PORT,
// also where it was copied out of a URL.
func Site(s string) (string, error) {
	scheme, rest := cutScheme(Word(s))
	host, port, why := splitHostPort(strings.TrimSuffix(rest, "/v2/"))
	if why != "" || host == "" || host == "*" {
		return "", syntaxError("the registry", s, "use HOST or HOST:PORT, such as quay.io")
	}
	if port == "" || scheme == "https" && port == "443" {
		return host, nil
	}
	return net.JoinHostPort(host, port), nil
}
