package api

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
)

// GuardTCP stands before a handler on a TCP listener. Being on this machine is
// no authentication: web pages and other users reach loopback too. It asks
//
//   - the Host header to name this machine: localhost, a loopback address, the
//     address that the connection came in on, a name by which containers and
//     virtual machines know it, or one of hosts (a page that rebinds its name to
//     127.0.0.1 sends its own name);
//   - the request to come from no foreign page (Origin, Sec-Fetch-Site);
//   - for everything but /healthz, /readyz, /metrics, the files of the page, the public
//     logs below /ledger/ and /witness/ and released images below /webseed/ a bearer token:
//     the one given here, or that of a session of the page.
//
// With an empty token nothing but those is served.
func GuardTCP(next http.Handler, token string, hosts ...string) http.Handler {
	return Door{Hosts: hosts}.API(next, token)
}

// GuardSocket stands before a handler on a unix socket, whose file mode says
// who may connect.
func GuardSocket(next http.Handler) http.Handler {
	return guardHost(guardOrigin(limitBody(next)), Door{}.isKnownHost, writeError)
}

// eventsPath is where registries post what they tell.
const eventsPath = "/events"

func limitBody(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == eventsPath {
			next.ServeHTTP(w, r)
			return
		}
		if r.ContentLength > MaxBody {
			writeError(w, fmt.Errorf("%w: over %d bytes", ErrTooLarge, MaxBody))
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, MaxBody)
		next.ServeHTTP(w, r)
	})
}

var errNotHost = errors.New("unknown host")

// rejectFunc answers a request that a guard turns away, in the words of what it asked.
type rejectFunc func(w http.ResponseWriter, err error)

func guardHost(next http.Handler, knows func(host string) bool, refuse rejectFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !hostAllowed(r, knows) {
			refuse(w, fmt.Errorf("%w: %w %q", ErrRefused, errNotHost, r.Host))
			return
		}
		next.ServeHTTP(w, r)
	})
}

func hostAllowed(r *http.Request, knows func(host string) bool) bool {
	host := hostOnly(r.Host)
	if host == "localhost" || knows(host) || isFromContainer(r, host) {
		return true
	}
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return false
	}
	if ip.IsLoopback() {
		return true
	}
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if local == nil {
		return false
	}
	own, err := netip.ParseAddrPort(local.String())
	return err == nil && own.Addr().Unmap() == ip.Unmap()
}

// hostGatewayNames are the names and addresses by which containers and virtual machines know the machine
// that they run on. Their networks hand over to its loopback.
var hostGatewayNames = []string{
	"host.docker.internal", "gateway.docker.internal", "host.containers.internal", "host.lima.internal",
	"host.rancher-desktop.internal", "host.orb.internal", "host.minikube.internal", "host.k3d.internal",
	"10.0.2.2",        // slirp4netns, QEMU
	"192.168.5.2",     // Lima, Colima
	"192.168.65.254",  // Docker Desktop
	"192.168.127.254", // gvisor-tap-vsock
}

// isFromContainer tells whether a request is from a container or virtual machine on this machine,
// by the name that it uses. Nobody on the internet can have such a name, but somebody on a
// strange network can: so no browser gets in by them. Browsers alone send Accept-Language, and
// no page can keep them from it.
func isFromContainer(r *http.Request, host string) bool {
	_, browser := r.Header["Accept-Language"]
	return !browser && slices.Contains(hostGatewayNames, host)
}

// hostOnly cuts the port and the brackets of an IPv6 address.
func hostOnly(hostport string) string {
	if host, _, err := net.SplitHostPort(hostport); err == nil {
		hostport = host
	}
	return strings.ToLower(strings.TrimSuffix(strings.Trim(hostport, "[]"), "."))
}

// guardOrigin refuses what foreign pages send. The standard protection lets
// safe methods pass, so that links work; the API has no use for those either.
func guardOrigin(next http.Handler) http.Handler {
	cross := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := cross.Check(r)
		if err == nil && strings.HasPrefix(r.URL.Path, "/api/") && isCrossOrigin(r) {
			err = fmt.Errorf("cross-origin request")
		}
		if err != nil {
			writeError(w, fmt.Errorf("%w: %w", ErrRefused, err))
			return
		}
		next.ServeHTTP(w, r)
	})
}

func isCrossOrigin(r *http.Request) bool {
	switch r.Header.Get("Sec-Fetch-Site") {
	case "", "same-origin", "none":
	default:
		return true
	}
	origin := r.Header.Get("Origin")
	if origin == "" {
		return false
	}
	u, err := url.Parse(origin)
	return err != nil || u.Host != r.Host
}

func guardToken(next http.Handler, token string, private bool) http.Handler {
	want := sha256.Sum256([]byte(token))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isPublic(r.URL.Path) && (!private || !isContent(r.URL.Path)) {
			next.ServeHTTP(w, r)
			return
		}
		given, ok := bearer(r)
		got := sha256.Sum256([]byte(given))
		if !ok || token == "" || subtle.ConstantTimeCompare(got[:], want[:]) != 1 && !isSession(token, given, time.Now()) {
			w.Header().Set("WWW-Authenticate", `Bearer realm="dockchain"`)
			writeError(w, ErrUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func bearer(r *http.Request) (string, bool) {
	scheme, token, ok := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(token), ok && strings.EqualFold(scheme, "Bearer")
}
