package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/netns"
)

// A nodeProcess is `dockchain run` with a throwaway data directory.
type nodeProcess struct {
	*process
	*api.Client
	home      string
	addresses api.Addresses
}

func (r *rig) startNode(ctx context.Context, name string, args ...string) (*nodeProcess, error) {
	return r.startNodeAt(ctx, loopback, name, args...)
}

// startNodeAt starts a node of the benchmark network that listens for peers at the given endpoint.
func (r *rig) startNodeAt(ctx context.Context, at endpoint, name string, args ...string) (*nodeProcess, error) {
	home := filepath.Join(r.dir, name)
	if err := os.Mkdir(home, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	args = append([]string{
		"--network", r.network, "--log-level", "warn", "--mdns=false", "--port-mapping=false",
		"--registry", "127.0.0.1:0", "--api", "127.0.0.1:0", "--bittorrent", at.ip + ":0", "--peer", "/ip4/" + at.ip + "/tcp/0",
	}, args...)
	return r.runNode(ctx, at, home, args...)
}

// runIsolated starts a node in a simulated internet, without name servers, Docker or automatic discovery of peers.
func (r *rig) runIsolated(ctx context.Context, at *netns.Place, home string, args ...string) (*nodeProcess, error) {
	resolver := filepath.Join(home, "resolv.conf")
	if err := errors.Join(os.MkdirAll(home, 0o700), os.WriteFile(resolver, nil, 0o600)); err != nil {
		return nil, err
	}
	args = append([]string{
		"--log-level", "warn", "--mdns=false", "--find-peers=false", "--mainline-dht=false", "--port-mapping=false",
	}, args...)
	prefix := append(at.WithinResolving(resolver), "env", "DOCKER_HOST=unix://"+filepath.Join(home, "none"))
	return r.runNode(ctx, endpoint{exec: prefix}, home, args...)
}

// runNode starts a node with args, leaving all other settings at their defaults, and waits until it is ready.
func (r *rig) runNode(ctx context.Context, at endpoint, home string, args ...string) (*nodeProcess, error) {
	ready := filepath.Join(home, "ready.json")
	if err := os.Remove(ready); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	args = append([]string{"run", "--home", filepath.Join(home, "data"), "--ready-file", ready}, args...)
	p, err := startProcessAt(ctx, at, filepath.Join(home, "log"), r.nodeEnv(home), r.binary, args...)
	if err != nil {
		return nil, fmt.Errorf("starting a node: %w", err)
	}
	n := &nodeProcess{process: p, home: home}
	err = await(ctx, p, func() (bool, error) {
		b, err := os.ReadFile(ready)
		if errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		return true, json.Unmarshal(b, &n.addresses)
	})
	if err != nil {
		p.stop()
		return nil, fmt.Errorf("starting a node: %w", err)
	}
	n.Client = api.NewSocketClient(n.addresses.Socket)
	return n, nil
}

// nodeEnv returns an environment that isolates a node from the user's own configuration.
func (r *rig) nodeEnv(home string) []string {
	env := []string{"HOME=" + home, "XDG_CONFIG_HOME=" + home, "XDG_DATA_HOME=" + home}
	for _, v := range os.Environ() {
		name, _, _ := strings.Cut(v, "=")
		switch {
		case strings.HasPrefix(name, "DOCKCHAIN_"), strings.HasPrefix(name, "XDG_"), name == "HOME":
		default:
			env = append(env, v)
		}
	}
	return env
}

// kill kills the node and deletes its data.
func (n *nodeProcess) kill() {
	_ = n.Close()
	n.process.kill()
	_ = os.RemoveAll(n.home)
}

// remove stops the node gracefully and deletes its data.
func (n *nodeProcess) remove() {
	_ = n.Close()
	n.stop()
	_ = os.RemoveAll(n.home)
}
