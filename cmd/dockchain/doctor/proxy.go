package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"
)

// proxyTimeout limits the attempt to connect to the node's proxy.
const proxyTimeout = 3 * time.Second

// ProxyFix returns the instructions for making the node use proxy, a URL without credentials.
func ProxyFix(proxy string) string {
	return fmt.Sprintf("dockchain run --proxy %s; add USER:PASSWORD@ if needed", proxy)
}

// checkProxy checks that the running node's HTTP proxy accepts connections. It warns if the user's shell sets
// HTTPS_PROXY but the node uses no proxy.
func checkProxy(ctx context.Context, p *Patient) []Line {
	if !p.Running {
		return nil
	}
	s, err := p.Node.Status(ctx)
	switch {
	case err != nil: // reported by checkRegistry
		return nil
	case s.Proxy == "" && p.ShellProxy == "":
		return nil
	case s.Proxy == "":
		return warn("proxy", "this shell sets HTTPS_PROXY, but the node uses no proxy",
			"the node was started without that variable, so it connects to registries directly", ProxyFix(p.ShellProxy))
	}
	if err := dialProxy(ctx, s.Proxy); err != nil {
		return fail("proxy", "cannot connect to the node's proxy "+s.Proxy, err.Error(),
			"start the proxy, or name another one: dockchain run --proxy URL")
	}
	lines := ok("proxy", "the node uses "+s.Proxy)
	if p.ShellProxy != "" && p.ShellProxy != s.Proxy {
		lines[0].Tip = "this shell's HTTPS_PROXY is different: " + p.ShellProxy
	}
	return lines
}

// dialProxy opens and closes a TCP connection to the proxy with the given URL.
func dialProxy(ctx context.Context, proxy string) error {
	u, err := url.Parse(proxy)
	if err != nil || u.Hostname() == "" {
		return errors.New("its URL has no valid host")
	}
	defaultPort := u.Scheme // package net knows http and https by name
	if strings.HasPrefix(u.Scheme, "socks") {
		defaultPort = "1080"
	}
	d := net.Dialer{Timeout: proxyTimeout}
	conn, err := d.DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), defaultPort)))
	if err != nil {
		return err
	}
	return conn.Close()
}
