//go:build e2e

package clients

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// A teamRegistry is a registry with tokens in a sandbox, and the settings with which clients reach it.
type teamRegistry struct {
	host      string // in image names
	addr      string // on the sandbox's loopback interface; port 443 has TLS
	ca        string // the file that gets its certificate, if any
	hostsTOML string
	insecure  bool // Docker has it in insecure-registries, instead of hostsTOML
	isAlias   bool // host does not resolve
	login     bool

	origin *fixture.Origin
	outage atomic.Pointer[registryOutage]
}

// A registryOutage is a way in which a registry fails.
type registryOutage struct {
	verdict     string // of nftables
	behindLogin bool   // valid requests get 503
	errorPage   bool
}

func (r *teamRegistry) image() string { return r.host + "/org/app:1" }

func appendFile(t *testing.T, path, text string) {
	t.Helper()
	old, _ := os.ReadFile(path)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, append(old, text...), 0o644)); err != nil {
		t.Fatal(err)
	}
}

func (r *teamRegistry) start(t *testing.T) {
	r.origin = fixture.NewOrigin(t)
	r.outage.Store(&registryOutage{})
	ip, port, _ := net.SplitHostPort(r.addr)
	if ip != "127.0.0.1" {
		tool.New(t, "ip").Must("address", "add", ip+"/32", "dev", "lo")
	}
	if name, _, _ := strings.Cut(r.host, ":"); !r.isAlias {
		appendFile(t, "/etc/hosts", ip+" "+name+"\n")
	}
	listener, err := net.Listen("tcp", r.addr)
	if err != nil {
		t.Fatal(err)
	}
	if port == "443" {
		listener = tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{r.certificate(t)}})
	}
	server := &http.Server{Handler: r, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
}

func (r *teamRegistry) certificate(t *testing.T) tls.Certificate {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: r.host}, DNSNames: []string{r.host}, NotAfter: time.Now().Add(time.Hour),
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	if r.ca != "" {
		appendFile(t, r.ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func (r *teamRegistry) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	hasTokens := req.TLS == nil || r.hostsTOML == "" // Docker 28 asks for tokens without its own TLS settings
	switch outage := r.outage.Load(); {
	case outage.errorPage:
		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, "<html><body>The requested URL could not be retrieved</body></html>")
	case req.URL.Path == "/token":
		token := "useless"
		if _, password, _ := req.BasicAuth(); !r.login || password == "right" || req.FormValue("password") == "right" {
			token = "valid-" + rand.Text()
		}
		fmt.Fprintf(w, `{"token":%q,"access_token":%[1]q,"expires_in":300}`, token)
	case hasTokens && !strings.HasPrefix(req.Header.Get("Authorization"), "Bearer valid-"):
		scheme := "https"
		if req.TLS == nil {
			scheme = "http"
		}
		w.Header().Set("WWW-Authenticate", fmt.Sprintf(`Bearer realm="%s://%s/token",service="team"`, scheme, req.Host))
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprint(w, `{"errors":[{"code":"UNAUTHORIZED"}]}`)
	case outage.behindLogin:
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprint(w, `{"errors":[{"code":"UNAVAILABLE"}]}`)
	default:
		r.origin.Server.Config.Handler.ServeHTTP(w, req)
	}
}

// push points the tag at a new image, and returns its digest.
func (r *teamRegistry) push(t *testing.T) digest.Digest {
	l := storeLab{t: t, origin: r.origin}
	layer := fixture.TarOfFiles(t, 1, func(int) (string, []byte) { return "file", []byte(rand.Text()) })
	return l.put(ocispec.MediaTypeImageManifest, map[string]any{
		"schemaVersion": 2,
		"mediaType":     ocispec.MediaTypeImageManifest,
		"layers":        []ocispec.Descriptor{l.put(layer.MediaType, layer.Data)},
		"config": l.put(ocispec.MediaTypeImageConfig, ocispec.Image{
			Platform: ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH},
			RootFS:   ocispec.RootFS{Type: "layers", DiffIDs: []digest.Digest{digest.FromBytes(layer.Data)}},
		}),
	}, "1").Digest
}

// fail starts an outage, which lasts until t ends.
func (r *teamRegistry) fail(t *testing.T, outage registryOutage) {
	r.outage.Store(&outage)
	t.Cleanup(func() { r.outage.Store(&registryOutage{}) })
	if ip, port, _ := net.SplitHostPort(r.addr); outage.verdict != "" {
		tool.New(t, "nft").Must("add table inet drill; add chain inet drill in { type filter hook input priority 0; }; " +
			"add rule inet drill in ip daddr " + ip + " tcp dport " + port + " " + outage.verdict)
		t.Cleanup(func() { _, _ = tool.New(t, "nft").Run(context.Background(), "flush table inet drill") })
	}
}

// A teamClient is Docker or containerd. The output of pull has the image's digest.
type teamClient struct {
	tool.Client
	pull, remove []string
}

// startTeamClient starts "docker" or "containerd" with the settings and logins for registries.
func startTeamClient(t *testing.T, name string, registries []*teamRegistry) teamClient {
	certs := "/etc/" + name + "/certs.d"
	var insecure []string
	for _, r := range registries {
		if r.insecure && name == "docker" {
			insecure = append(insecure, `"`+r.host+`"`)
		} else if r.hostsTOML != "" {
			appendFile(t, filepath.Join(certs, r.host, "hosts.toml"), r.hostsTOML+"\n")
		}
	}
	if name == "containerd" {
		return teamClient{
			Client: tool.StartContainerd(t, nil),
			pull:   []string{"images", "pull", "--local", "--hosts-dir", certs, "--user", "alice:right"},
			remove: []string{"images", "rm", "--sync"},
		}
	}
	appendFile(t, "/etc/docker/daemon.json", `{"insecure-registries": [`+strings.Join(insecure, ",")+`]}`)
	docker := tool.Docker(t)
	docker.Env = []string{"DOCKER_CONFIG=" + t.TempDir()} // where the node does not look
	for _, r := range registries {
		if r.login {
			docker.Must("login", "--username", "alice", "--password", "right", r.host)
		}
	}
	return teamClient{Client: docker, pull: []string{"pull"}, remove: []string{"rmi", "--force"}}
}
