package main

import (
	"context"
	"errors"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// A missingProxyError is a failed registry request of a node that has no proxy, although the command's shell has one.
type missingProxyError struct {
	error
	proxy string // the shell's proxy, without credentials
}

func (e *missingProxyError) Unwrap() error { return e.error }

func (e *missingProxyError) hint() string {
	return "this shell sets HTTPS_PROXY, but the node uses no proxy: " + doctor.ProxyFix(e.proxy)
}

// withProxyHint adds advice on configuring a proxy to err if err is a failed registry request, and the user's shell
// has an HTTP proxy but the node behind c has none.
func withProxyHint(ctx context.Context, c *api.Client, err error) error {
	if !errors.Is(err, api.ErrUpstream) || upstream.Proxy() == "" {
		return err
	}
	if s, statusErr := c.Status(ctx); statusErr != nil || s.Proxy != "" {
		return err
	}
	return &missingProxyError{err, upstream.Proxy()}
}
