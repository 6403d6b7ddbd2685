//go:build e2e

package clients

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// Debian's docker-registry notifies a node of real pushes and pulls over HTTPS, and each is counted once.
func TestDockerRegistryNotifies(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	dir := t.TempDir()
	cert, key := writeCertificate(t, dir)
	token := filepath.Join(dir, "token")
	if err := os.WriteFile(token, []byte("s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p := testnet.Run(t, fixture.Program(t), testnet.Home(t),
		"--events", "127.0.0.1:0", "--events-cert", cert, "--events-key", key, "--events-token-file", token)
	refusesOthers(t, p, cert)

	host := runDockerRegistry(t, dir, cert, "https://"+p.Addresses.Events+"/events", "s3cret")
	layers, pushed := pushAndPull(t, host)

	// Events come in the order of what happened: after this one, all are here.
	fixture.PushImage(t, host+"/sentinel:1", fixture.RandomImage(t))
	fixture.AwaitStats(t, p, "sentinel", func(d api.RepositoryDetail) bool { return d.Pushes == 1 })

	d, err := p.Repository(t.Context(), "org/app")
	if err != nil {
		t.Fatal(err)
	}
	type sums struct{ Pushes, Pulls, Untagged, Deletes, BytesPushed, BytesPulled int64 }
	got := sums{d.Pushes, d.Pulls, d.Untagged, d.Deletes, d.BytesPushed, d.BytesPulled}
	// Pushed: 1.0, 1.0 again, and the index many with two images by digest before it.
	// Pulled: 1.0 by tag, 1.0 as Docker does, and many with one image of it.
	// Deleted: a manifest, whose tag does not count again.
	want := sums{Pushes: 3, Pulls: 3, Untagged: 2, Deletes: 1, BytesPushed: pushed, BytesPulled: layers}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
	tags := map[string]string{}
	for _, tag := range d.ByTag {
		tags[tag.Tag] = fmt.Sprintf("%d pushes, %d pulls, deleted %v", tag.Pushes, tag.Pulls, !tag.Deleted.IsZero())
	}
	if want := map[string]string{"1.0": "2 pushes, 2 pulls, deleted true", "many": "1 pushes, 1 pulls, deleted false"}; !cmp.Equal(tags, want) {
		t.Errorf("tags %v, want %v", tags, want)
	}
	if len(d.History) != 1 || d.History[0].Pulls != 3 || d.FirstPush.After(d.LastPush) || d.LastPull.Before(d.LastPush) {
		t.Errorf("%+v", d)
	}

	// A node that is killed has what it answered.
	home := p.Home()
	p.Kill()
	p = testnet.Run(t, fixture.Program(t), home)
	again, err := p.Repository(t.Context(), "org/app")
	if err != nil || !cmp.Equal(d, again) {
		t.Errorf("after a kill: %v %s", err, cmp.Diff(d, again))
	}
	p.Stop()
}

// pushAndPull does to org/app what the test counts, and tells how many bytes of
// blobs were pulled and pushed.
func pushAndPull(t *testing.T, host string) (pulled, pushed int64) {
	t.Helper()
	repo := host + "/org/app"
	app := fixture.RandomImage(t)
	fixture.PushImage(t, repo+":1.0", app)
	if err := remote.Put(fixture.ParseReference(t, repo+":1.0"), app, remote.WithContext(t.Context())); err != nil { // the manifest again
		t.Fatal(err)
	}
	pushed += fixture.BlobSize(t, app)

	got, err := remote.Image(fixture.ParseReference(t, repo+":1.0"), remote.WithContext(t.Context()))
	if err != nil {
		t.Fatal(err)
	}
	pulled += fixture.ReadLayers(t, got)

	desc, err := remote.Head(fixture.ParseReference(t, repo+":1.0"), remote.WithContext(t.Context()))
	if err != nil {
		t.Fatal(err)
	}
	if got, err = remote.Image(fixture.ParseReference(t, repo+"@"+desc.Digest.String()), remote.WithContext(t.Context())); err != nil {
		t.Fatal(err)
	}
	pulled += fixture.ReadLayers(t, got)

	index, err := random.Index(512, 1, 2)
	if err != nil {
		t.Fatal(err)
	}
	if err := remote.WriteIndex(fixture.ParseReference(t, repo+":many"), index, remote.WithContext(t.Context())); err != nil {
		t.Fatal(err)
	}
	manifest, err := index.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range manifest.Manifests {
		child, err := index.Image(m.Digest)
		if err != nil {
			t.Fatal(err)
		}
		pushed += fixture.BlobSize(t, child)
	}
	many, err := remote.Index(fixture.ParseReference(t, repo+":many"), remote.WithContext(t.Context()))
	if err != nil {
		t.Fatal(err)
	}
	child, err := many.Image(manifest.Manifests[1].Digest)
	if err != nil {
		t.Fatal(err)
	}
	pulled += fixture.ReadLayers(t, child)
	if err := remote.Delete(fixture.ParseReference(t, repo+"@"+desc.Digest.String()), remote.WithContext(t.Context())); err != nil {
		t.Fatal(err)
	}
	return pulled, pushed
}

// runDockerRegistry runs a registry that notifies an endpoint, and gives its
// host:port.
func runDockerRegistry(t *testing.T, dir, ca, endpoint, token string) string {
	t.Helper()
	return fixture.ServeDockerRegistry(t, dir, fmt.Sprintf(`notifications:
  endpoints:
    - name: dockchain
      url: %s
      headers:
        Authorization: [Bearer %s]
      timeout: 5s
      threshold: 3
      backoff: 100ms
`, endpoint, token), "SSL_CERT_FILE="+ca)
}

// refusesOthers wants that only who trusts the certificate and shows the token gets
// anything taken.
func refusesOthers(t *testing.T, p *testnet.Process, cert string) {
	t.Helper()
	pool := x509.NewCertPool()
	b, err := os.ReadFile(cert)
	if err != nil || !pool.AppendCertsFromPEM(b) {
		t.Fatal(err)
	}
	c := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}}
	defer c.CloseIdleConnections()
	url := "https://" + p.Addresses.Events + "/events"
	for token, want := range map[string]int{"": 401, "wrong": 401, "s3cret": 200} {
		for _, host := range []string{"", "evil.example"} {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(`{"events":[]}`))
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("Authorization", "Bearer "+token)
			if req.Host = host; host != "" {
				want = 403
			}
			res, err := c.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			if err := res.Body.Close(); err != nil || res.StatusCode != want {
				t.Errorf("token %q, host %q: %d, want %d (%v)", token, host, res.StatusCode, want, err)
			}
		}
	}
	if _, err := http.Get(url); err == nil {
		t.Error("the certificate is trusted by everybody")
	}
}

// writeCertificate makes a certificate for 127.0.0.1 that is its own authority.
func writeCertificate(t *testing.T, dir string) (cert, key string) {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &k.PublicKey, k)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(k)
	if err != nil {
		t.Fatal(err)
	}
	cert, key = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	for file, block := range map[string]*pem.Block{cert: {Type: "CERTIFICATE", Bytes: der}, key: {Type: "PRIVATE KEY", Bytes: private}} {
		if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return cert, key
}
