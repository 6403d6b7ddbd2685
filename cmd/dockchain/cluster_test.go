package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// container is one of cmd/release/cluster.yaml.
type container struct {
	Name, Image string
	Command     []string
	Args        []string
	Env         []struct{ Name, Value string }
	Security    struct {
		RunAsUser *int `yaml:"runAsUser"`
	} `yaml:"securityContext"`
}

// cluster is what that file says, as far as this program has to understand it.
func cluster(t *testing.T) (containers []container, config string) {
	t.Helper()
	f, err := os.Open("../release/cluster.yaml")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for d := yaml.NewDecoder(f); ; {
		var object struct {
			Kind string
			Data map[string]string
			Spec struct {
				Template struct {
					Spec struct {
						InitContainers []container `yaml:"initContainers"`
						Containers     []container
					}
				}
			}
		}
		if err := d.Decode(&object); errors.Is(err, io.EOF) {
			return containers, config
		} else if err != nil {
			t.Fatal(err)
		}
		if object.Kind == "ConfigMap" {
			config = object.Data["config.toml"]
		}
		containers = slices.Concat(containers, object.Spec.Template.Spec.InitContainers, object.Spec.Template.Spec.Containers)
	}
}

// The DaemonSet's command lines are valid. testnet/e2e/chart checks that Kubernetes accepts the DaemonSet.
func TestClusterCommands(t *testing.T) {
	t.Parallel()
	containers, config := cluster(t)
	if len(containers) != 3 {
		t.Errorf("%d containers", len(containers))
	}
	for _, c := range containers {
		if slices.Equal(c.Command, []string{"/dockchain-sidecar"}) {
			continue
		}
		root := newRootCommand(&global{ui: newUI(t.Output(), t.Output()), env: noEnv})
		cmd, rest, err := root.Find(c.Args)
		if err == nil {
			err = cmd.ParseFlags(rest)
		}
		if err == nil {
			err = cmd.ValidateArgs(cmd.Flags().Args())
		}
		if err != nil {
			t.Errorf("%s: dockchain %s: %v", c.Name, strings.Join(c.Args, " "), err)
		}
	}
	dir := t.TempDir()
	file, secret := filepath.Join(dir, "config.toml"), filepath.Join(dir, "secret")
	writeFile(t, secret, strings.Repeat("0123456789abcdef", 4)+"\n")
	writeFile(t, file, strings.Replace(config, "/site/secret", secret, 1))
	g, o, err := resolved(t, map[string]string{"DOCKCHAIN_CONFIG": file, "DOCKCHAIN_HOME": dir})
	if err == nil {
		err = o.configure(g)
	}
	if err != nil || o.node.Site.SecretFile != secret || o.node.MDNS {
		t.Errorf("%+v, %v", o.node.Site, err)
	}
}

// The image sets HOME=/data, which only the node's user may enter. The pod's root containers have
// dropped the capability to enter it anyway, so they need another home.
func TestClusterRootContainersHaveOwnHome(t *testing.T) {
	t.Parallel()
	containers, _ := cluster(t)
	roots := 0
	for _, c := range containers {
		if user := c.Security.RunAsUser; user == nil || *user != 0 || c.Command != nil {
			continue
		}
		roots++
		if !slices.Contains(c.Env, struct{ Name, Value string }{"HOME", "/"}) {
			t.Errorf("container %s runs as root without HOME=/", c.Name)
		}
	}
	if roots != 1 {
		t.Errorf("%d containers run dockchain as root, want 1", roots)
	}
}
