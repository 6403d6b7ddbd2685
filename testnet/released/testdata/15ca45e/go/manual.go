// Package manual has every code block of docs/go.md in commit 15ca45e, and uses every name in that page's text. It
// stands for the programs of users, so do not edit it: if it no longer compiles, fix dockchain.
package manual

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// Connect follows "Connect to a running node".
func Connect(home, addr, token string) []*api.Client {
	return []*api.Client{api.NewSocketClient(filepath.Join(home, "api.sock")), api.NewTCPClient(addr, token)}
}

// Run follows "Run a node".
func Run(home string) (restart bool) {
	n, err := node.New(node.Loopback(home), slog.New(slog.DiscardHandler))
	if err != nil {
		log.Fatal(err)
	}
	defer n.Close()

	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- n.Run(ctx) }()

	cancel()
	return errors.Is(<-done, node.ErrRestart)
}

// Join opens a node of the public network, as the end of "Run a node" describes.
func Join(home string) (*node.Node, error) {
	cfg := node.DefaultConfig()
	cfg.Home = home
	return node.New(cfg, slog.New(slog.DiscardHandler))
}

// PublishAndFetch follows "Publish" and "Fetch".
func PublishAndFetch(n *node.Node, dir string) {
	client := api.NewLocalClient(n.Handler())
	request := api.PublishRequest{Source: "oci:" + dir, As: "me/hello:1.0"}
	published, err := client.Publish(context.Background(), request, nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(published.Ref, "has", published.Layers, "layers")

	{
		request := api.FetchRequest{Target: published.Magnet, Timeout: time.Minute}
		fetched, err := client.Fetch(context.Background(), request, nil)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println("same image:", fetched.Digest == published.Digest)
	}
}

// Search follows "Search".
func Search(client *api.Client) {
	results, _, err := client.Search(context.Background(), api.SearchRequest{Query: "database"})
	if err != nil {
		log.Fatal(err)
	}
	for _, found := range results {
		fmt.Println(found.Ref, "-", found.Description)
	}
}

// Watch passes functions that receive the progress, and tests an error, as the end of "Fetch" describes.
func Watch(ctx context.Context, client *api.Client, publish api.PublishRequest, fetch api.FetchRequest) (found bool) {
	show := func(p api.Progress) { fmt.Println(p) }
	if _, err := client.Publish(ctx, publish, show); err != nil {
		log.Fatal(err)
	}
	_, err := client.Fetch(ctx, fetch, show)
	return !errors.Is(err, api.ErrNotFound)
}
