package httpapi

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

	"github.com/dockchains/dockchain/node/api"
)

// GuardSocket wraps next with the Host, Origin and body size checks for a unix socket. No token is needed: the
// socket's file mode controls access.
func GuardSocket(next http.Handler) http.Handler {
	return guardHost(guardOrigin(limitBody(next)), Door{}.isKnownHost, writeError)
}

// eventsPath is where registries post their notifications.
const eventsPath = "/events"

func limitBody(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == eventsPath {
			next.ServeHTTP(w, r)
			return
		}
		if r.ContentLength > api.MaxBody {
			writeError(w, fmt.Errorf("%w: over %d bytes", api.ErrTooLarge, api.MaxBody))
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, api.MaxBody)
		next.ServeHTTP(w, r)
	})
}

var errNotHost = errors.New("unknown host")

// rejectFunc writes the response for a rejected request, in the error format of the API or of the registry.
type rejectFunc func(w http.ResponseWriter, err error)

func guardHost(next http.Handler, knows func(host string) bool, refuse rejectFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !hostAllowed(r, knows) {
			refuse(w, fmt.Errorf("%w: %w %q", api.ErrRefused, errNotHost, r.Host))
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

// hostGatewayNames are the names and addresses that containers and virtual machines use for their host. Their networks
// forward these to the host's loopback interface.
var hostGatewayNames = []string{
	"host.docker.internal", "gateway.docker.internal", "host.containers.internal", "host.lima.internal",
	"host.rancher-desktop.internal", "host.orb.internal", "host.minikube.internal", "host.k3d.internal",
	"10.0.2.2",        // the host's address under slirp4netns and QEMU
	"192.168.5.2",     // the host's address under Lima and Colima
	"192.168.65.254",  // the host's address under Docker Desktop
	"192.168.127.254", // the host's address under gvisor-tap-vsock
}

// isFromContainer reports whether host is one of hostGatewayNames and the client is not a browser. Browsers are
// excluded because a hostile local network, though not the internet, could serve a page under such a name. They are
// recognized by Accept-Language, which only browsers send and pages cannot suppress.
func isFromContainer(r *http.Request, host string) bool {
	_, browser := r.Header["Accept-Language"]
	return !browser && slices.Contains(hostGatewayNames, host)
}

// hostOnly returns the lower-case host without port, IPv6 brackets or trailing dot.
func hostOnly(hostport string) string {
	if host, _, err := net.SplitHostPort(hostport); err == nil {
		hostport = host
	}
	return strings.ToLower(strings.TrimSuffix(strings.Trim(hostport, "[]"), "."))
}

// guardOrigin rejects cross-origin requests. http.CrossOriginProtection allows safe methods so that links work; below
// /api/, these are rejected too.
func guardOrigin(next http.Handler) http.Handler {
	cross := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := cross.Check(r)
		if err == nil && strings.HasPrefix(r.URL.Path, "/api/") && isCrossOrigin(r) {
			err = fmt.Errorf("cross-origin request")
		}
		if err != nil {
			writeError(w, fmt.Errorf("%w: %w", api.ErrRefused, err))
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
	isAuthorized := func(r *http.Request) bool {
		given, hasBearer := bearer(r)
		if !hasBearer || token == "" {
			return false
		}
		got := sha256.Sum256([]byte(given))
		isAPIToken := subtle.ConstantTimeCompare(got[:], want[:]) == 1
		return isAPIToken || isSession(token, given, time.Now())
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isPrivateContent := private && isContent(r.URL.Path)
		if isPublic(r.URL.Path) && !isPrivateContent {
			next.ServeHTTP(w, r)
			return
		}
		if !isAuthorized(r) {
			w.Header().Set("WWW-Authenticate", `Bearer realm="dockchain"`)
			writeError(w, api.ErrUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func bearer(r *http.Request) (string, bool) {
	scheme, token, ok := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(token), ok && strings.EqualFold(scheme, "Bearer")
}
