//go:build e2e

package network

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// startPebble runs a certificate authority in the lab, and gives its directory. From then on ca.pem has its root too.
func (l *hostLab) startPebble(pebble tool.Client) (directory string) {
	const host = "ca.example"
	at := l.place()
	l.dns.Set(host, at.Addr)
	cert, key, err := l.web.Files(host)
	if err != nil {
		l.t.Fatal(err)
	}
	l.write("pebble.pem", string(cert))
	l.write("pebble.key", string(key))
	l.write("pebble.json", fmt.Sprintf(`{"pebble":{"listenAddress":":443","managementListenAddress":":15000","certificate":%q,"privateKey":%q,"httpPort":80,"tlsPort":443}}`,
		l.dir+"/pebble.pem", l.dir+"/pebble.key"))
	line := slices.Concat(at.WithinResolving(l.dir+"/resolv.conf"), []string{"setpriv", "--pdeathsig", "KILL", "env", "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", pebble.Path, "-config", l.dir + "/pebble.json"})
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if out, _ := (tool.Client{Path: line[0]}).Run(l.t.Context(), line[1:]...); l.t.Failed() {
			l.t.Logf("pebble said %s", out)
		}
	}()
	l.t.Cleanup(func() { <-ended })
	web := &http.Client{Transport: &http.Transport{DialContext: at.DialContext, TLSClientConfig: &tls.Config{RootCAs: l.web.Roots(), ServerName: host}, DisableKeepAlives: true}}
	testnet.AwaitNil(l.t, "the authority", func() error {
		res, err := web.Get("https://" + at.Addr.String() + ":15000/roots/0")
		if err != nil {
			return err
		}
		defer res.Body.Close()
		root, err := io.ReadAll(res.Body)
		l.write("ca.pem", string(l.web.Authority())+string(root))
		return err
	})
	return "https://" + host + "/dir"
}

// Alice types the commands of docs/guests.md, and people without a node pull with the clients that they have.
func TestGuestsOnTheInternet(t *testing.T) {
	t.Parallel()
	pebble := tool.Build(t, "pebble", "github.com/letsencrypt/pebble/v2/cmd/pebble") // first outside, for the build cache
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newHostLab(t)
	acme := l.startPebble(pebble)
	place := l.place()
	l.dns.Set(fixture.GuestHost, place.Addr)
	alice := l.userAt(place, "--guests", fixture.GuestHost, "--guests-acme", acme, "--guests-traffic", "30MB")
	alice.awaits("dockchain doctor", "the certificate is valid until")

	var layers []testnet.Blob // more than an address gets at once
	for i := range 20 {
		layers = append(layers, testnet.Blob{MediaType: "application/vnd.oci.image.layer.v1.tar", Data: fixture.TarLayer(t, 100_000+i, "")})
	}
	app, both := testnet.Image{Seed: 4780, Blobs: layers}.Lay(t), testnet.Image{Seed: 4781, Platforms: []string{"linux/amd64", "linux/arm64"}}.Lay(t)
	alice.types("dockchain publish oci:"+app.Dir+" --as me/app:1.0 --description 'An app' --yes", 0, "for everybody: docker pull "+fixture.GuestHost+"/app:1.0 https://"+fixture.GuestHost+"/app")
	alice.types("dockchain publish oci:"+both.Dir+" --as me/both:1.0 --yes", 0)

	guest := hostUser{&roadNode{lab: l.roadLab}, append(l.place().WithinNet(), // engines need the machine's /sys
		"unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, l.dir+"/resolv.conf", "env", "SSL_CERT_FILE="+l.dir+"/ca.pem")}
	docker := tool.StartEngine(t, guest.within, "none", "{}")
	fixture.WantWords(t, "docker pull", docker.Must("pull", fixture.GuestHost+"/app:1.0"), app.Root.Digest.String())
	fixture.WantWords(t, "docker search", docker.Must("search", fixture.GuestHost+"/app"), "An app")
	ctr := tool.StartContainerd(t, nil, guest.within...)
	ctr.Must("content", "fetch", fixture.GuestHost+"/app@"+app.Root.Digest.String())
	store := t.TempDir()
	guest.types("podman --root "+store+"/root --runroot "+testnet.Home(t)+" --storage-driver vfs --events-backend none pull -q "+fixture.GuestHost+"/app:1.0", 0)
	guest.types("skopeo --insecure-policy copy -q --all --preserve-digests docker://"+fixture.GuestHost+"/both:1.0 oci:"+store+"/both", 0)
	testnet.SameLayout(t, both, store+"/both")
	guest.types("skopeo list-tags docker://"+fixture.GuestHost+"/app", 0, `"1.0"`)
	alice.types("dockchain status", 0, "guests", "4 pulls today, 6.", "of 30")
	alice.types("dockchain stats me/app", 0, "guests")

	bob := l.user("--bootstrap", alice.addr())
	alice.types("dockchain author claim "+fixture.GuestHost, 0, fixture.GuestHost+" names you")
	bob.types("dockchain fetch "+fixture.GuestHost+"/both:1.0", 0)

	alice.types("dockchain block me/both --reason 'claim of rights'", 0, "blocked the repository me/both")
	alice.types("dockchain block", 0, "me/both", "claim of rights")
	if out, err := docker.Try("pull", fixture.GuestHost+"/both:1.0"); err == nil || !strings.Contains(out, "claim of rights") {
		t.Errorf("docker says of a blocked image: %s", out)
	}
	alice.types("dockchain unblock me/both", 0)

	// The certificate and the count of the day outlive a restart.
	before := certificateIn(t, alice.Home())
	alice.Stop()
	testnet.RunWithin(t, alice.within, l.bin, alice.Home(), "--guests", fixture.GuestHost, "--guests-acme", acme, "--guests-traffic", "6.25MB")
	alice.awaits("dockchain doctor", "the certificate is valid until")
	if out, err := docker.Try("pull", fixture.GuestHost+"/both:1.0"); err == nil || !strings.Contains(strings.ToLower(strings.ReplaceAll(out, " ", "")), "toomanyrequests") || !strings.Contains(out, "00:00 UTC") {
		t.Errorf("docker says beyond the day's traffic: %s", out)
	}
	if !certificateIn(t, alice.Home()).Equal(before) {
		t.Error("the node got another certificate")
	}

	lost := l.user("--guests", "unknown.example", "--guests-acme", acme)
	lost.awaits("dockchain status", "check that unknown.example resolves to this machine")
}

func certificateIn(t *testing.T, home string) *x509.Certificate {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(home, "guests", fixture.GuestHost))
	if err != nil {
		t.Fatal(err)
	}
	_, b = pem.Decode(b) // the key
	block, _ := pem.Decode(b)
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}
