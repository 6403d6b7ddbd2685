package node_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"os"
	"time"

	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/random"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// This example runs a node, and sends a request to its registry. To join the public network, start from
// [node.DefaultConfig] instead of [node.Loopback].
func Example() {
	home, err := os.MkdirTemp("", "dockchain")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(home)

	n, err := node.New(node.Loopback(home), slog.New(slog.DiscardHandler))
	if err != nil {
		log.Fatal(err)
	}
	defer n.Close()

	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- n.Run(ctx) }()

	res, err := http.Get("http://" + n.Addresses().Registry + "/v2/")
	if err != nil {
		log.Fatal(err)
	}
	res.Body.Close()
	fmt.Println("registry:", res.Status)

	cancel()
	if err := <-done; err != nil && !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
	// Output: registry: 200 OK
}

// This example signs and publishes an OCI layout. For a node in another process, use [api.NewSocketClient].
func Example_publish() {
	n, stop := startNode() // as in the first example
	defer stop()
	dir := writeLayout() // an image with two layers
	defer os.RemoveAll(dir)

	client := api.NewLocalClient(n.Handler())
	request := api.PublishRequest{Source: "oci:" + dir, As: "me/hello:1.0"}
	published, err := client.Publish(context.Background(), request, nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(published.Ref, "has", published.Layers, "layers")
	// Output: me/hello:1.0 has 2 layers
}

// This example finds an image by a word of its description.
func Example_search() {
	n, stop := startNode()
	defer stop()
	publish(n, "me/web:1.0", "A server for static files")
	publish(n, "me/db:2.1", "A small database")

	client := api.NewLocalClient(n.Handler())
	results, _, err := client.Search(context.Background(), api.SearchRequest{Query: "database"})
	if err != nil {
		log.Fatal(err)
	}
	for _, found := range results {
		fmt.Println(found.Ref, "-", found.Description)
	}
	// Output: me/db:2.1 - A small database
}

// This example fetches an image from another node by its magnet link. Fetch verifies the author's signature and log.
func Example_fetch() {
	author, stopAuthor := startNode()
	defer stopAuthor()
	published := publish(author, "me/hello:1.0", "A greeting")

	n, stop := startNode(author.Addresses().Peer...) // sets Config.Bootstrap
	defer stop()
	client := api.NewLocalClient(n.Handler())
	request := api.FetchRequest{Target: published.Magnet, Timeout: time.Minute}
	fetched, err := client.Fetch(context.Background(), request, nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("same image:", fetched.Digest == published.Digest)
	fmt.Println("same author:", fetched.Author == published.Author)
	// Output:
	// same image: true
	// same author: true
}

// startNode runs a node on loopback that connects to the bootstrap addresses. stop also removes its data directory.
func startNode(bootstrap ...string) (n *node.Node, stop func()) {
	home, err := os.MkdirTemp("", "dockchain")
	if err != nil {
		log.Fatal(err)
	}
	cfg := node.Loopback(home)
	cfg.Bootstrap = bootstrap
	n, err = node.New(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		log.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- n.Run(ctx) }()
	return n, func() {
		cancel()
		if err := <-done; err != nil && !errors.Is(err, context.Canceled) {
			log.Fatal(err)
		}
		if err := errors.Join(n.Close(), os.RemoveAll(home)); err != nil {
			log.Fatal(err)
		}
	}
}

// writeLayout writes an image with two random layers to a temporary directory, which it returns.
func writeLayout() string {
	dir, err := os.MkdirTemp("", "layout")
	if err != nil {
		log.Fatal(err)
	}
	image, err := random.Image(1024, 2)
	if err != nil {
		log.Fatal(err)
	}
	path, err := layout.Write(dir, empty.Index)
	if err != nil {
		log.Fatal(err)
	}
	if err := path.AppendImage(image); err != nil {
		log.Fatal(err)
	}
	return dir
}

// publish publishes a random image on n.
func publish(n *node.Node, name, description string) api.Published {
	dir := writeLayout()
	defer os.RemoveAll(dir)
	request := api.PublishRequest{Source: "oci:" + dir, As: name, Description: description}
	published, err := api.NewLocalClient(n.Handler()).Publish(context.Background(), request, nil)
	if err != nil {
		log.Fatal(err)
	}
	return published
}
