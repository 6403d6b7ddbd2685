package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	nethttp "net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/dockchains/dockchain/testnet/netns"
)

const kubo = "kubo"

// A kuboNode is an IPFS daemon in its own network namespace.
type kuboNode struct {
	*process
	place  *netns.Place
	binary string
	home   string
	client *nethttp.Client
	addr   string // multiaddr, including the peer id
}

// kubo repeats the join measurements with kubo, the IPFS daemon, in a separate IPFS network. Each daemon gets one
// bootstrap address, standing in for kubo's built-in ones.
func (h *joinLab) kubo(ctx context.Context, s series) error {
	binary, err := h.r.build(ctx, kubo, "github.com/ipfs/kubo/cmd/ipfs", "ipfs")
	if err != nil {
		return err
	}
	var all []*kuboNode
	defer func() {
		for _, k := range all {
			k.kill()
		}
	}()
	start := func(routing, join string) (*kuboNode, error) {
		k, err := h.newKubo(ctx, binary, len(all), routing, join)
		if err == nil {
			all = append(all, k)
		}
		return k, err
	}
	first, err := start("dhtserver", "")
	if err != nil {
		return err
	}
	for range members - 1 {
		k, err := start("dhtserver", first.addr)
		if err != nil {
			return err
		}
		if err := k.awaitPeers(ctx, 1); err != nil {
			return err
		}
	}
	for range h.r.rounds {
		began := time.Now()
		k, err := start("dht", first.addr)
		if err != nil {
			return err
		}
		if err := k.awaitPeers(ctx, enough); err != nil {
			return err
		}
		s.add("join/"+kubo+"/members", time.Since(began).Seconds())
		if err := h.kuboLink(ctx, first, start, s); err != nil {
			return err
		}
	}
	h.r.logf("%s found %d members within %.1f s; the first piece came after %.0f ms", kubo, enough, s["join/"+kubo+"/members"][0], s["join/"+kubo+"/link"][0])
	return nil
}

// kuboLink measures how long a new IPFS daemon takes to connect to an existing one (from) and read the first byte of a
// file. start launches the new daemon, and the sample goes to s.
func (h *joinLab) kuboLink(ctx context.Context, from *kuboNode, start func(routing, join string) (*kuboNode, error), s series) error {
	img, err := makeImage(filepath.Join(h.r.dir, "kubo-small"), oneLayer, smallImage)
	if err != nil {
		return err
	}
	defer os.RemoveAll(img.path)
	cid, err := from.do(ctx, "add", "-Q", filepath.Join(img.blobs(), img.layers[0]))
	if err != nil {
		return err
	}
	k, err := start("dht", "")
	if err != nil {
		return err
	}
	began := time.Now()
	met, err := k.ask(ctx, "swarm/connect", from.addr)
	if err != nil {
		return err
	}
	_ = met.Close()
	body, err := k.ask(ctx, "cat", strings.TrimSpace(cid))
	if err != nil {
		return err
	}
	defer body.Close()
	if _, err := io.ReadFull(body, make([]byte, 1)); err != nil {
		return err
	}
	s.add("join/"+kubo+"/link", float64(time.Since(began).Microseconds())/1000)
	return nil
}

func (h *joinLab) newKubo(ctx context.Context, binary string, i int, routing, join string) (_ *kuboNode, err error) {
	k := &kuboNode{binary: binary, home: filepath.Join(h.r.dir, fmt.Sprintf("%s-%d", kubo, i))}
	if k.place, err = h.lab.Public(netns.Link{}); err != nil {
		return nil, err
	}
	k.client = &nethttp.Client{Transport: &nethttp.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		return k.place.DialContext(ctx, network, address)
	}}}
	ip := k.place.Addr.String()
	steps := [][]string{
		{"init", "--profile=autoconf-off"},
		{"config", "--json", "Addresses.Swarm", fmt.Sprintf(`["/ip4/%s/tcp/4001","/ip4/%s/udp/4001/quic-v1"]`, ip, ip)},
		{"config", "Routing.Type", routing},
		{"bootstrap", "rm", "--all"},
	}
	if join != "" {
		steps = append(steps, []string{"bootstrap", "add", join})
	}
	for _, args := range steps {
		if _, err := k.do(ctx, args...); err != nil {
			return nil, err
		}
	}
	id, err := k.do(ctx, "config", "Identity.PeerID")
	if err != nil {
		return nil, err
	}
	k.addr = "/ip4/" + ip + "/tcp/4001/p2p/" + strings.TrimSpace(id)
	k.process, err = startProcessAt(ctx, endpoint{exec: k.place.Within()}, k.home+".log", k.env(), binary, "daemon")
	if err != nil {
		return nil, err
	}
	return k, await(ctx, k.process, func() (bool, error) {
		body, err := k.ask(ctx, "id")
		if err != nil {
			return false, nil // it does not listen yet
		}
		return true, body.Close()
	})
}

func (k *kuboNode) env() []string { return append(os.Environ(), "IPFS_PATH="+k.home) }

func (k *kuboNode) do(ctx context.Context, args ...string) (string, error) {
	line := append(k.place.Within(), k.binary)
	cmd := exec.CommandContext(ctx, line[0], append(line[1:], args...)...)
	cmd.Env = k.env()
	out, err := cmd.Output()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		return "", fmt.Errorf("ipfs %s: %w: %s", args[0], err, exit.Stderr)
	}
	return string(out), err
}

// ask calls the named command of the daemon's RPC API and returns the response body.
func (k *kuboNode) ask(ctx context.Context, what string, args ...string) (io.ReadCloser, error) {
	u := "http://127.0.0.1:5001/api/v0/" + what + "?" + url.Values{"arg": args}.Encode()
	req, err := nethttp.NewRequestWithContext(ctx, nethttp.MethodPost, u, nil)
	if err != nil {
		return nil, err
	}
	res, err := k.client.Do(req)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != nethttp.StatusOK {
		b, _ := io.ReadAll(res.Body)
		return nil, errors.Join(fmt.Errorf("%s: %s: %s", what, res.Status, b), res.Body.Close())
	}
	return res.Body, nil
}

func (k *kuboNode) awaitPeers(ctx context.Context, want int) error {
	return await(ctx, k.process, func() (bool, error) {
		body, err := k.ask(ctx, "swarm/peers")
		if err != nil {
			return false, err
		}
		defer body.Close()
		var answer struct{ Peers []struct{ Peer string } }
		return json.NewDecoder(body).Decode(&answer) == nil && len(answer.Peers) >= want, nil
	})
}
