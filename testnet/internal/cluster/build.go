//go:build linux

package cluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

// Build writes the release image of dockchain and the lab's own programs to dir. program is a static dockchain for
// that image. If it is empty, Build compiles one.
func Build(t testing.TB, dir, program string) {
	t.Helper()
	// Unlike go build, go run caches the linked program.
	if program == "" {
		program = filepath.Join(t.TempDir(), "dockchain")
		runOutside(t, "go", "run", "-trimpath", "-exec", "cp", "./cmd/dockchain", program)
	}
	runOutside(t, "go", "run", "-trimpath", "./cmd/release/image",
		"-out", filepath.Join(dir, "image"), "-program", "linux/"+runtime.GOARCH+"="+program)
	BuildPodTools(t, dir)
}

// BuildPodTools writes only the programs cri and pause to dir.
func BuildPodTools(t testing.TB, dir string) {
	t.Helper()
	runOutside(t, "go", "run", "-trimpath", "-exec", "cp", "./testnet/internal/cluster/pause", dir)
	runOutside(t, "cp", testenv.KubernetesTool(t, "cri"), dir)
}

// BuildKubernetes adds the programs for [NewKubernetes] to dir.
func BuildKubernetes(t testing.TB, dir string) {
	t.Helper()
	runOutside(t, "mv", testenv.KubernetesTool(t, "kube"), dir)
}

// BuildRelease extracts the source of a commit to dir, and builds its image in the subdirectory "image".
func BuildRelease(t testing.TB, dir, commit string) {
	t.Helper()
	runOutside(t, "bash", "-euo", "pipefail", "-c", `
		mkdir -p "$0"
		git archive "$1" | tar x -C "$0"
		cd "$0"
		go run -trimpath -exec cp ./cmd/dockchain dockchain
		go run -trimpath ./cmd/release/image -out image -program "linux/$2=dockchain"`, dir, commit, runtime.GOARCH)
}

// runOutside runs a command on the real machine, in the root of the module. Go builds static programs there.
func runOutside(t testing.TB, name string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Env = testenv.ModulePath(), append(os.Environ(), "CGO_ENABLED=0", "SOURCE_DATE_EPOCH=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}
