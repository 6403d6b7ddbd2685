package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	nethttp "net/http"
	"os"
	"path/filepath"
	"time"
)

// The two programs take turns of newConnectionTurn, so that a change in the machine's speed affects both.
const (
	newConnectionTurns = 30
	newConnectionTurn  = 100 * time.Millisecond
)

// newConnectionHeads measures a HEAD of a cached layer on a new connection, for which the node must find the client's
// account. It compares with the program of -before.
func (r *rig) newConnectionHeads(ctx context.Context, s series) error {
	hub, err := r.startDebianRegistry(ctx, "")
	if err != nil {
		return err
	}
	defer hub.remove()
	img, err := makeImage(filepath.Join(r.dir, "new-connections"), oneLayer, smallBlob)
	if err != nil {
		return err
	}
	defer os.RemoveAll(img.path)
	if err := pushLayout(ctx, img, "http://"+hub.host+"/v2/org/app/"); err != nil {
		return fmt.Errorf("pushing: %w", err)
	}
	heads := map[string]func(context.Context, int64) error{}
	for who, binary := range map[string]string{ours: r.binary, earlier: r.before} {
		withBinary := *r
		withBinary.binary = binary
		n, err := withBinary.startNode(ctx, "new-connections-"+who)
		if err != nil {
			return err
		}
		defer n.remove()
		base := "http://" + n.addresses.Registry + "/v2/" + hub.host + "/org/app/"
		if err := pullByTag(ctx, base, img.layers[0]); err != nil { // fills the cache
			return n.failure(err)
		}
		layer := base + "blobs/sha256:" + img.layers[0] // a tag would add a request to its registry
		heads[who] = func(ctx context.Context, _ int64) error { return headOnNewConnection(ctx, layer) }
	}
	perSecond := map[string]float64{}
	for turn := range 2 * newConnectionTurns {
		who := []string{ours, earlier}[turn%2]
		got, err := throughput(ctx, 1, newConnectionTurn/10, newConnectionTurn, heads[who])
		if err != nil {
			return fmt.Errorf("asking %s: %w", who, err)
		}
		perSecond[who] += got / newConnectionTurns
	}
	for who, rate := range perSecond {
		s.add("registry/"+who+"/new-connection", 1e6/rate)
	}
	return nil
}

// headOnNewConnection uses no http.Client, whose goroutines would hide a part of the server's cost.
func headOnNewConnection(ctx context.Context, url string) error {
	req, err := nethttp.NewRequestWithContext(ctx, nethttp.MethodHead, url, nil)
	if err != nil {
		return err
	}
	req.Close = true
	c, err := net.Dial("tcp", req.URL.Host)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := req.Write(c); err != nil {
		return err
	}
	res, err := nethttp.ReadResponse(bufio.NewReader(c), req)
	if err != nil {
		return err
	}
	if res.StatusCode != nethttp.StatusOK {
		return fmt.Errorf("HEAD %s: %s", url, res.Status)
	}
	return res.Body.Close()
}
