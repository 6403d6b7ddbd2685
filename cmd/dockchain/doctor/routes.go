package doctor

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// A routeCheck connects to a node as one client would.
type routeCheck struct {
	endpoint.Route
	patient *Patient
	own     api.Addresses // of the examined node
}

func (c routeCheck) isOwn() bool {
	return c.patient.Running && (endpoint.Same(c.Addr, c.own.Registry) || endpoint.Same(c.Addr, c.own.Mirror))
}

// run returns what keeps the client from using the node, or nil.
func (c routeCheck) run(ctx context.Context) *endpoint.Obstacle {
	if o := cmp.Or(c.Obstacle, proxyObstacle(c.Route)); o != nil {
		return o
	}
	res, err := c.Ping(ctx)
	var opErr *net.OpError
	switch {
	case errors.Is(err, endpoint.ErrFiles) && errors.Is(err, fs.ErrPermission):
		return endpoint.Unreadable(err)
	case errors.Is(err, endpoint.ErrFiles):
		return obstacle(err.Error(), "repair that file, or remove it from the client's configuration")
	case errors.As(err, &opErr) && opErr.Op == "dial", errors.Is(err, context.DeadlineExceeded):
		return c.unreachable(err)
	case err == nil && res.StatusCode != http.StatusBadRequest: // 400 is the answer to plain HTTP on a TLS port
		return c.checkResponse(res)
	}
	offered, offeredErr := endpoint.Insecure(c.Addr).Ping(ctx)
	switch {
	case offeredErr != nil:
		return c.unreachable(cmp.Or(err, offeredErr))
	case offered.TLS == nil && c.TLS:
		return obstacle("the node speaks plain HTTP, but "+c.Source+" asks for TLS", c.SetupWith(c.flags(false)))
	case offered.TLS != nil && !c.TLS:
		return obstacle("the node speaks TLS, but "+c.Source+" asks for plain HTTP", c.tlsFix(offered.TLS.PeerCertificates))
	case err == nil:
		return c.checkResponse(res)
	case offered.TLS != nil:
		return obstacle(err.Error(), c.tlsFix(offered.TLS.PeerCertificates))
	}
	return c.unreachable(err)
}

// proxyObstacle returns an obstacle if the client connects through a proxy, which this check does not use.
func proxyObstacle(r endpoint.Route) *endpoint.Obstacle {
	config := &httpproxy.Config{HTTPProxy: r.HTTPProxy, HTTPSProxy: r.HTTPSProxy, NoProxy: r.NoProxy}
	if r.Shell {
		config = httpproxy.FromEnvironment()
	}
	u, err := url.Parse(r.URL())
	if err != nil {
		return nil // connecting reports it
	}
	proxy, _ := config.ProxyFunc()(u) // fails only in CGI programs
	if proxy == nil {
		return nil
	}
	return &endpoint.Obstacle{
		Cause:     "it connects through the proxy " + proxy.Host,
		Fix:       "add " + u.Hostname() + " to its NO_PROXY",
		Unchecked: true,
	}
}

func obstacle(cause, fix string) *endpoint.Obstacle {
	return &endpoint.Obstacle{Cause: cause, Fix: fix}
}

// flags returns the flags that name the node for setup, which finds the examined node by itself.
func (c routeCheck) flags(useTLS bool) string {
	if c.isOwn() && (useTLS || setup.IsLocal(c.Addr)) {
		return ""
	}
	return c.AddressFlags(c.Addr, useTLS)
}

func (c routeCheck) checkResponse(res *http.Response) *endpoint.Obstacle {
	answer := "GET /v2/ returns " + res.Status
	server := res.Header.Get("Server")
	needsLogin := strings.Contains(res.Header.Get("WWW-Authenticate"), `realm="dockchain"`)
	switch {
	case needsLogin:
		return &endpoint.Obstacle{
			Cause:     "the connection works, but the node requires a login",
			Fix:       "pull an image, and look for it in the node's dockchain pulls; the setting serve needs no login",
			Unchecked: true,
		}
	case res.StatusCode == http.StatusForbidden && (server == "" || server == "dockchain"):
		return obstacle(answer, "on the node, add this machine's IP range to the setting serve, "+
			"or this host name to registry_host")
	case server != "dockchain":
		return obstacle("the program there is not a node: "+answer+" from "+cmp.Or(server, "an unknown program"),
			c.SetupWith("")+"; or: "+c.Undo)
	case res.StatusCode != http.StatusOK:
		return obstacle(answer, "check the node's log")
	case c.Classic && endpoint.Same(c.Addr, c.own.Registry):
		return obstacle("that is the node's registry, but Docker's classic image store needs its mirror", c.SetupWith(""))
	}
	return nil
}

func (c routeCheck) unreachable(err error) *endpoint.Obstacle {
	fix := c.Setup + " connects it to the running node" // and turns on the mirror
	switch host, _, _ := net.SplitHostPort(c.Addr); {
	case !setup.IsLocal(c.Addr):
		fix = "check that the node on " + host + " is running and serves this machine"
	case !c.patient.Running:
		fix = c.patient.startHint()
	case c.own.Registry == "" && !c.Classic:
		fix = "dockchain run --registry " + c.Addr
	}
	return obstacle("the node does not answer: "+err.Error(), fix+"; or: "+c.Undo)
}

// tlsFix returns the steps after which the client accepts a node that presents chain.
func (c routeCheck) tlsFix(chain []*x509.Certificate) string {
	if c.Classic && c.SkipVerify {
		return c.SetupWith(c.flags(true))
	}
	if p := health.Certificate("registry_cert", chain[0], c.patient.Now()); p != nil && p.Failed {
		return "on the node, " + p.Text + ": " + p.Fix
	}
	covered := endpoint.Covered(c.Addr, chain[0])
	if covered == "" {
		host, port, _ := net.SplitHostPort(c.Addr)
		return "give the node a registry_cert for " + host + "; or use a name from its certificate: " +
			c.SetupWith(c.AddressFlags("NAME:"+port, true))
	}
	// A new setup drops the CA of the previous one.
	if (endpoint.Endpoint{Shell: c.Shell}).Trusts(chain) || (c.Trust != "" && c.Trusts(chain)) {
		return c.SetupWith(c.flags(true))
	}
	var fix string
	switch {
	case c.Trust == "":
		fix = c.SetupWith(c.flags(true) + " --ca " + endpoint.CAFile)
	case !c.TLS || covered != c.Addr:
		fix = c.SetupWith(c.flags(true) + "; " + strings.ReplaceAll(c.Trust, c.Addr, covered))
	case c.Reload != "":
		fix = c.Trust + "; then " + c.Reload
	default:
		fix = c.Trust
	}
	if file := cmp.Or(c.patient.Files["registry-ca"], c.patient.Files["registry-cert"]); file != "" && c.isOwn() {
		return strings.ReplaceAll(fix, endpoint.CAFile, file)
	}
	return fix + "; " + endpoint.CAFile + " is the certificate of the node's authority"
}
