package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"
)

// remoteTimeout bounds how long a node on another machine may take to answer.
const remoteTimeout = 10 * time.Second

// errNoNode means that the node given with --node is unusable, so no configuration was written.
var errNoNode = errors.New("nothing was changed, because clients could not use the node")

// useRemote derives the registry and mirror addresses from --node, unless they were given as flags, and checks that
// the remote node serves this machine.
func (o *setupOptions) useRemote(ctx context.Context, client string, given func(flag string) bool) error {
	host, port, err := parseRemoteAddress(o.remote)
	if err != nil {
		return &usageError{err: err, command: "dockchain setup"}
	}
	if !given("registry") {
		o.Registry = net.JoinHostPort(host, port)
	}
	if !given("mirror") {
		o.Mirror = net.JoinHostPort(host, "5005")
	}
	o.Plain = true
	if o.undo {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	asked := []string{o.Registry}
	if client == "docker" {
		asked = append(asked, o.Mirror)
	}
	for _, addr := range asked {
		if err := probeRemote(ctx, addr); err != nil {
			return fmt.Errorf("%w: %s: %w", errNoNode, addr, err)
		}
	}
	return nil
}

// parseRemoteAddress reads HOST[:PORT].
func parseRemoteAddress(text string) (host, port string, err error) {
	text = strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(text, "http://"), "https://"), "/")
	host, port, err = net.SplitHostPort(text)
	if err != nil {
		host, port = strings.Trim(text, "[]"), "5000"
		if strings.Contains(host, ":") && net.ParseIP(host) == nil {
			host = ""
		}
	}
	if host == "" || port == "" || strings.ContainsAny(host, "/ ") {
		return "", "", fmt.Errorf("--node %s: use HOST or HOST:PORT, such as 10.0.3.7", text)
	}
	return host, port, nil
}

// probeRemote returns an error unless addr is a dockchain registry that this machine may pull from over plain HTTP.
func probeRemote(ctx context.Context, addr string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/v2/", http.NoBody)
	if err != nil {
		return err
	}
	direct := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}} // no proxy, like clients of a mirror
	res, err := direct.Do(req)
	if err != nil {
		return fmt.Errorf("%w; on its machine, add this machine's IP range to the setting serve", err)
	}
	defer res.Body.Close()
	switch {
	case res.StatusCode == http.StatusForbidden:
		return errors.New("it does not serve this machine; on its machine, add this machine's IP range to the setting serve")
	case certAddress(ctx, addr) != "":
		return errors.New("it uses TLS; name it with --registry and --mirror instead of --node, as in its certificate")
	case res.StatusCode != http.StatusOK, res.Header.Get("Server") != "dockchain":
		return fmt.Errorf("another program answers there (%s)", res.Status)
	}
	return nil
}
