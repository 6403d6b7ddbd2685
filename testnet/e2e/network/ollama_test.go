//go:build e2e && ollama

package network

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/image"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// modelSize makes Ollama download and upload the weights in two parts.
const modelSize = 110_000_000

// TestOllama types docs/models.md with the real Ollama, which verifies the digest of each blob that it pulls.
func TestOllama(t *testing.T) {
	t.Parallel()
	program := ollamaProgram(t)
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	if err := os.Symlink(program, "/usr/local/bin/ollama"); err != nil {
		t.Fatal(err)
	}
	tut := newTutorial(t, "models.md")
	place, err := tut.Public(netns.Link{})
	if err != nil {
		t.Fatal(err)
	}
	addr, weights := serveModel(t, "library/llama3.2", "1b", "latest")
	models := &testnet.Gate{To: addr}
	tut.serve(place, place.Addr.String()+":80", models)
	home, other := tut.addMachine("the node's machine"), tut.addMachine("another machine")
	tut.placeholders = []string{"10.0.3.7", home.addr.String()}
	home.run(fmt.Sprint("dockchain config set upstream.insecure ", tut.open, " ", place.Addr))
	home.run(fmt.Sprint("dockchain config set upstream.instead.registry.ollama.ai ", place.Addr))
	home.run("dockchain run --detach")
	home.startOllama()
	other.startOllama()

	tut.step("Pull a model")
	const listed = "dockchain pulls | tee /dev/stderr | grep registry.ollama.ai/library/llama3.2"
	home.await(listed + "':1b *done'")
	home.run("rm ~/.ollama/models/blobs/sha256-" + weights.Encoded())
	home.run("ollama pull --insecure localhost:5000/_library/llama3.2")
	home.await(listed + "':latest *done'")
	tut.step("Serve other machines")
	// When the node splits a download, it loses the few megabytes that are in the buffers of the cut connection.
	if sent := models.Counted().Blobs; sent < modelSize || sent > modelSize*1.25 {
		t.Errorf("the registry sent %d bytes for three pulls, want one copy of %d", sent, modelSize)
	}
	tut.pushToHub("postgres:17")
	home.run("docker pull localhost:5005/library/postgres:17")

	tut.step("Push a model")
	const cached, pushed = "localhost:5000/_library/llama3.2:1b", "localhost:5000/team/assistant:1"
	models.Fail(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	for _, name := range []string{pushed, cached} {
		home.run("rm -r ~/.ollama/models/* && ollama pull --insecure " + name)
	}
}

// ollamaProgram returns the path of the Ollama that testnet/ollama pins. It needs a C compiler, so it is built outside
// the sandbox, into Go's build cache, which the sandbox can read.
func ollamaProgram(t *testing.T) string {
	t.Helper()
	cache, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(strings.TrimSpace(string(cache)), "dockchain-ollama")
	if sandbox.Current() != "" {
		return program
	}
	testenv.Program(t, "g++")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "github.com/ollama/ollama")
	build.Dir, build.Env = testenv.ModulePath("testnet/ollama"), append(os.Environ(), "CGO_ENABLED=1", "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building Ollama: %v\n%s", err, out)
	}
	return program
}

func (m *tutorialMachine) startOllama() {
	m.t.Helper()
	args := slices.Concat(m.within, []string{"env", "OLLAMA_NO_CLOUD=1", "ollama", "serve"})
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = m.env
	sandbox.StartDaemon(m.t, cmd, func(context.Context) error {
		_, err := m.try("ollama list")
		return err
	})
}

// serveModel starts a registry with one model. It offers only what Ollama needs: no digest headers, no media types,
// and no manifests by digest (https://github.com/ollama/ollama/issues/5298).
func serveModel(t *testing.T, repo string, tags ...string) (addr string, weightsDigest digest.Digest) {
	files := map[string][]byte{}
	addBlob := func(mediaType string, b []byte) string {
		d := digest.FromBytes(b)
		files[path.Join("/v2", repo, "blobs", d.String())] = b
		return fmt.Sprintf(`{"mediaType":%q,"digest":%q,"size":%d}`, mediaType, d, len(b))
	}
	weights := make([]byte, modelSize)
	copy(weights, "GGUF\x03") // a header of 24 bytes, without tensors or metadata
	rand.Read(weights[24:])
	manifest := fmt.Appendf(nil,
		`{"schemaVersion":2,"mediaType":%q,"config":%s,"layers":[%s,%s]}`, image.MediaTypeDockerManifest,
		addBlob("application/vnd.docker.container.image.v1+json", []byte(`{"model_format":"gguf"}`)),
		addBlob("application/vnd.ollama.image.model", weights),
		addBlob("application/vnd.ollama.image.template", []byte("{{ .Prompt }}")))
	for _, tag := range tags {
		files[path.Join("/v2", repo, "manifests", tag)] = manifest
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if b, ok := files[r.URL.Path]; ok {
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(b))
		} else if strings.Contains(r.URL.Path, "/manifests/sha256:") {
			w.WriteHeader(http.StatusInternalServerError)
		} else {
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String(), digest.FromBytes(weights)
}
