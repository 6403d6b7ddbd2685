//go:build e2e

package clients

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// startRelayingNode starts a node that accepts its clients' logins, and makes it the mirror of the registries in the
// folder hosts. If strict is set, it is their only host.
func startRelayingNode(t *testing.T, hosts string, strict bool, registries ...string) *testnet.Node {
	ca := filepath.Join(t.TempDir(), "ca.crt")
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.RegistryCA = ca }).Start().Node(0)
	url := "https://" + n.Addresses().Registry
	for _, registry := range registries {
		text := fmt.Sprintf("server = %q\n[host.%q]\nca = %q\n", "http://"+registry, url, ca)
		if strict {
			text = fmt.Sprintf("server = %q\nca = %q\n[header]\nDockchain-Only = \"1\"\n[host]\n", url, ca)
		}
		dir := filepath.Join(hosts, registry)
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(dir+"/hosts.toml", []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

// servePrivateImage starts a docker-registry that has l as org/app:1 for the login alice:right.
func servePrivateImage(t *testing.T, l *testnet.Layout) (host string) {
	dir := t.TempDir()
	hash, err := bcrypt.GenerateFromPassword([]byte("right"), bcrypt.MinCost)
	if err := errors.Join(err, os.WriteFile(dir+"/users", fmt.Appendf(nil, "alice:%s\n", hash), 0o600)); err != nil {
		t.Fatal(err)
	}
	host = fixture.ServeDockerRegistry(t, dir, "auth:\n  htpasswd:\n    realm: team\n    path: "+dir+"/users\n")
	tool.New(t, "skopeo", "--insecure-policy").Must("copy", "--preserve-digests", "--dest-tls-verify=false",
		"--dest-creds", "alice:right", "oci:"+l.Dir, "docker://"+host+"/org/app:1")
	return host
}

// containerd answers Basic and Bearer challenges that the node relays, and replaces a token that expires in a pull.
func TestCtrLogin(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l, bearer := fixture.UnpackableImage(t), fixture.NewOrigin(t)
	bearer.Push(l, "1")
	tokens := bearer.RequireTokens()
	expire := sync.OnceFunc(tokens.ExpireAll)
	if sandbox.Current() == sandbox.Bookworm {
		expire = func() {} // containerd 1.6 does not replace a rejected token
	}
	// The node requests the first layer along with the manifest, when the token is too new for containerd to replace.
	secondLayer := bearer.BlobPath(fixture.LayerOfSize(t, l, int64(len(fixture.TarLayer(t, 70_000, "")))))
	bearer.Set(func() {
		bearer.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == secondLayer && r.Header.Get("Range") != "bytes=0-0" {
				expire()
			}
			return tokens.Intercept(w, r)
		}
	})
	ctr, hosts := tool.StartContainerd(t, nil), t.TempDir()
	for _, registry := range []string{servePrivateImage(t, l), bearer.Host} {
		n := startRelayingNode(t, hosts, true, registry)
		images := []string{registry + "/org/app:1", registry + "/org/app@" + l.Root.Digest.String()}
		for _, image := range images {
			ctr.Must("images", "pull", "--hosts-dir", hosts, "--user", "alice:right", image)
			ctr.Must("images", "rm", "--sync", image)
		}
		if !fixture.NewPuller(t, n).HasAll(l) {
			t.Errorf("the node has not cached the image of %s", registry)
		}
		pulls, err := n.Primary().Transfers.Pulls(t.Context(), api.PullsRequest{})
		if err != nil || len(pulls) != len(images) || pulls[0].State == api.PullFailed {
			t.Errorf("pulls: %+v, %v", pulls, err)
		}
		for _, image := range images {
			for _, user := range []string{"", "alice:wrong"} {
				if _, err := ctr.Try("images", "pull", "--hosts-dir", hosts, "--user="+user, image); err == nil {
					t.Errorf("the login %q pulls %s", user, image)
				}
			}
		}
	}
}

// Docker sends its login to no mirror. Its pulls must still succeed after a challenge.
func TestDockerOwnLogin(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l, bearer := fixture.UnpackableImage(t), fixture.NewOrigin(t)
	bearer.Push(l, "1")
	tokens, asked := bearer.RequireTokens(), new(atomic.Bool)
	bearer.Set(func() {
		bearer.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
			if strings.HasPrefix(r.UserAgent(), "dockchain") {
				asked.Store(true)
			}
			return tokens.Intercept(w, r)
		}
	})
	registries := []string{servePrivateImage(t, l), bearer.Host}
	n := startRelayingNode(t, "/etc/docker/certs.d", false, registries...)
	docker := tool.Docker(t)
	for _, registry := range registries {
		docker.Must("login", "--username", "alice", "--password", "right", registry)
		docker.Must("pull", registry+"/org/app:1")
		docker.Must("rmi", registry+"/org/app:1")
	}
	if !asked.Load() {
		t.Error("Docker did not ask the node")
	}
	if fixture.NewPuller(t, n).Has(l.Root.Digest) {
		t.Error("Docker now sends its login to mirrors: update docs/mirrors.md")
	}
}
