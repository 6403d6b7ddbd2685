//go:build e2e

package network

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
	"github.com/dockchains/dockchain/testnet/netns"
)

// forOthers are the options of a registry that other machines may use, as alice with the
// password secret.
func forOthers(t *testing.T, at string) []string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.ParseIP(at)}}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	options := []string{"--registry", at + ":5000"}
	for option, b := range map[string][]byte{
		"cert": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), "key": pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
		"htpasswd": append([]byte("alice:"), hash...),
	} {
		path := filepath.Join(dir, option)
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
		options = append(options, "--registry-"+option, path)
	}
	return options
}

// Over a slow link, containerd and skopeo receive layers compressed and end up with the original bytes.
func TestClientsGetLayersCompressed(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	lab := newRoadLab(t)
	link := netns.Link{Rate: 20e6 / 8}
	place, err := lab.Public(link)
	if err != nil {
		t.Fatal(err)
	}
	n := lab.run(place, append([]string{"--reach", "public", "--mainline-dht=false"}, forOthers(t, place.Addr.String())...)...)
	client, err := lab.Public(link)
	if err != nil {
		t.Fatal(err)
	}
	const size = 6 << 20
	layout := fixture.CompressibleImage(t, 3, size)
	n.publish("app:1", layout)
	name := place.Addr.String() + ":5000/me/app:1"

	saved := int64(0)
	cheap := func(who string, pull func()) {
		t.Helper()
		before := place.Sent()
		pull()
		sent := place.Sent() - before
		status, err := n.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if sent > size*9/10 || status.Saved-saved < size/10 {
			t.Errorf("%s got %d bytes of %d, and %d are said to be saved", who, sent, size, status.Saved-saved)
		}
		saved = status.Saved
	}
	ctr := tool.StartContainerd(t, nil, client.WithinNet()...)
	hosts, registry := t.TempDir(), place.Addr.String()+":5000"
	tool.New(t, "sh").Must("-ec", `mkdir "$0"; echo "$1" >"$0/hosts.toml"`,
		filepath.Join(hosts, registry), "[host.'https://"+registry+"']\nskip_verify = true")
	cheap("containerd", func() {
		ctr.Must("images", "pull", "--hosts-dir", hosts, "--user", "alice:secret", name)
	})
	if out := ctr.Must("images", "ls", "name=="+name); !strings.Contains(out, layout.Root.Digest.String()) {
		t.Errorf("containerd has %s", out)
	}
	skopeo := tool.New(t, "skopeo")
	within := client.WithinNet()
	skopeo.Path, skopeo.Args = within[0], append(within[1:], skopeo.Path, "--insecure-policy")
	back := filepath.Join(t.TempDir(), "back")
	cheap("skopeo", func() {
		skopeo.Must("copy", "--preserve-digests", "--src-tls-verify=false", "--src-creds", "alice:secret", "docker://"+name, "oci:"+back+":x")
	})
	testnet.SameLayout(t, layout, back)
}
