//go:build e2e

package chart

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

const (
	machine = "worker"
	podIP   = "127.0.0.7"
)

// TestNodeStarts runs the real program with the files, variables and arguments that the chart renders.
func TestNodeStarts(t *testing.T) {
	t.Parallel()
	render, program := newRenderer(t), build(t, "./cmd/dockchain")
	if !sandbox.Enter(t, sandbox.Sid) {
		return
	}
	t.Run("all values", func(t *testing.T) {
		dockchain := startNode(t, program, parse(t, render.run(t, allValues)))
		wantText(t, dockchain.run(t, "trust"), "alice", "bob", "quay.io/org/*", "rebuilt")
		check(t, get(t.Context(), "http://"+podIP+":4791/metrics"))
		for _, url := range []string{podIP + ":4791/healthz", podIP + ":4790/healthz", "127.0.0.1:4791/metrics"} {
			if get(t.Context(), "http://"+url) == nil {
				t.Errorf("%s is exposed", url)
			}
		}
	})
	t.Run("defaults on the same data", func(t *testing.T) {
		dockchain := startNode(t, program, parse(t, render.run(t)))
		dockchain.run(t, "stats", "registries", "--site")
		if out := dockchain.run(t, "trust", "-o", "json"); strings.Contains(out, "quay.io") {
			t.Errorf("removed rules still apply:\n%s", out)
		}
	})
	t.Run("invitation", func(t *testing.T) {
		check(t, os.RemoveAll("/data"))
		founder := command{program, "--home=" + t.TempDir()}
		founder.run(t, "network", "create", "acme", "--name=alice")
		invitation := tempFile(t, founder.run(t, "network", "invite", "cluster", "--read-only"))
		dockchain := startNode(t, program, parse(t, render.run(t, "--set-file=invitation="+invitation)))
		wantText(t, dockchain.run(t, "status", "--all"), "acme", "cluster")
	})
}

// build returns the path of one of this module's programs.
func build(t *testing.T, pkg string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), filepath.Base(pkg))
	command{"env", "CGO_ENABLED=0", "go"}.run(t, "run", "-trimpath", "-exec", "cp", pkg, path)
	check(t, os.Chmod(filepath.Dir(filepath.Dir(path)), 0o755)) // for the node's user
	return path
}

// startNode runs the init containers and the node, and returns the program with the node's environment.
func startNode(t *testing.T, program string, all objects) command {
	t.Helper()
	all["Secret/dockchain-site"] = object{Data: map[string]string{"secret": rand.Text() + rand.Text()}} // from the Job
	for _, c := range all.pod().InitContainers {
		start, args := prepare(t, program, all, c)
		start.run(t, args...)
	}
	node := all.pod().Containers[1]
	start, args := prepare(t, program, all, node)
	probe := node.Readiness.Get
	sandbox.StartDaemon(t, exec.Command(start[0], slices.Concat(start[1:], args)...), func(ctx context.Context) error {
		return get(ctx, "http://"+probe.Host+":"+probe.Port+probe.Path)
	})
	return start
}

// prepare writes a container's volumes into the sandbox. It returns the program with the container's user and
// environment, and the container's arguments.
func prepare(t *testing.T, program string, all objects, c container) (start command, args []string) {
	t.Helper()
	volumes := all.pod().Volumes
	for _, mount := range c.Mounts {
		v := volumes[slices.IndexFunc(volumes, func(v volume) bool { return v.Name == mount.Name })]
		if v.HostPath.Type == "File" {
			writeFile(t, mount.Path, "")
			continue
		}
		check(t, os.MkdirAll(mount.Path, 0o755))
		if v.EmptyDir != nil {
			check(t, os.Chmod(mount.Path, 0o777))
		}
		for _, source := range []string{"ConfigMap/" + v.ConfigMap.Name, "Secret/" + v.Secret.Name} {
			for name, text := range all[source].Data {
				path := writeFile(t, filepath.Join(mount.Path, name), text)
				t.Cleanup(func() { os.Remove(path) })
			}
		}
	}
	fields := map[string]string{"spec.nodeName": machine, "status.podIP": podIP}
	var references []string
	expand := func(s string) string { return strings.NewReplacer(references...).Replace(s) }
	start = command{
		"setpriv", "--reuid=" + c.Security.User, "--regid=" + c.Security.User, "--clear-groups",
		"env", "--chdir=/", "HOME=/data", "DOCKCHAIN_HOME=/data", // as in the image
	}
	for _, env := range c.Env {
		secret := all["Secret/"+env.From.Secret.Name].Data[env.From.Secret.Key]
		value := cmp.Or(secret, fields[env.From.Field.Path], expand(env.Value))
		references = append(references, "$("+env.Name+")", value)
		start = append(start, env.Name+"="+value)
	}
	for _, arg := range c.Args {
		args = append(args, expand(arg))
	}
	return append(start, program), args
}

// get returns an error unless url answers with status 200.
func get(ctx context.Context, url string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, resp.Status)
	}
	return nil
}
