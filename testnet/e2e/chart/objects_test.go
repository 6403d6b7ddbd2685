//go:build e2e

// Package chart tests cmd/release/chart with the real Helm.
package chart

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/dockchains/dockchain/internal/testenv"
)

const (
	chartDir  = "./cmd/release/chart"
	allValues = "--values=testnet/e2e/chart/testdata/all.yaml"
)

// objects are Kubernetes objects by "Kind/name".
type objects map[string]object

type object struct {
	Kind     string
	Metadata metadata
	Data     map[string]string
	Spec     struct {
		Groups   any
		MinReady int `yaml:"minReadySeconds"`
		Selector map[string]any
		Template struct {
			Metadata metadata
			Spec     podSpec
		}
	}
}

type metadata struct {
	Name                string
	Labels, Annotations map[string]string
}

type podSpec struct {
	InitContainers []container `yaml:"initContainers"`
	Containers     []container
	Volumes        []volume
}

type container struct {
	Name string
	Args []string
	Env  []struct {
		Name, Value string
		From        struct {
			Secret struct{ Name, Key string } `yaml:"secretKeyRef"`
			Field  struct {
				Path string `yaml:"fieldPath"`
			} `yaml:"fieldRef"`
		} `yaml:"valueFrom"`
	}
	Mounts []struct {
		Name string
		Path string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
	Resources struct{ Requests, Limits map[string]string }
	Security  struct {
		User string `yaml:"runAsUser"`
	} `yaml:"securityContext"`
	Readiness struct {
		Get struct{ Host, Port, Path string } `yaml:"httpGet"`
	} `yaml:"readinessProbe"`
	Startup struct {
		Delay int `yaml:"initialDelaySeconds"`
	} `yaml:"startupProbe"`
}

type volume struct {
	Name      string
	HostPath  struct{ Type string } `yaml:"hostPath"`
	EmptyDir  *struct{}             `yaml:"emptyDir"`
	ConfigMap struct{ Name string } `yaml:"configMap"`
	Secret    struct {
		Name string `yaml:"secretName"`
	}
}

func (o objects) pod() podSpec { return o["DaemonSet/dockchain"].Spec.Template.Spec }

// parse decodes a manifest, including the base64 of its Secrets.
func parse(t *testing.T, manifest string) objects {
	t.Helper()
	all := objects{}
	for decoder := yaml.NewDecoder(strings.NewReader(manifest)); ; {
		var o object
		err := decoder.Decode(&o)
		if errors.Is(err, io.EOF) {
			return all
		}
		check(t, err)
		if o.Kind == "Secret" {
			for key, encoded := range o.Data {
				plain, err := base64.StdEncoding.DecodeString(encoded)
				check(t, err)
				o.Data[key] = string(plain)
			}
		}
		all[o.Kind+"/"+o.Metadata.Name] = o
	}
}

// A command is a program with its first arguments. It runs in the root of the repository.
type command []string

// newRenderer returns the command that prints the chart's manifest.
func newRenderer(t *testing.T) command {
	t.Helper()
	return command{
		testenv.KubernetesTool(t, "helm"), "template", "dockchain", chartDir, "--namespace=dockchain",
		"--kubeconfig=" + os.DevNull, "--set=image=localhost/dockchain:latest",
	}
}

// try returns the command's stdout. The error includes its stderr.
func (c command) try(t *testing.T, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), c[0], slices.Concat(c[1:], args)...)
	cmd.Dir, cmd.Stderr = testenv.ModulePath(), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", cmd, err, out, &stderr)
	}
	return string(out), err
}

func (c command) run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := c.try(t, args...)
	check(t, err)
	return out
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	check(t, err)
	return string(text)
}

// writeFile creates a file and its directory, and returns path.
func writeFile(t *testing.T, path, text string) string {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(path), 0o755))
	check(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

func tempFile(t *testing.T, text string) string {
	t.Helper()
	return writeFile(t, filepath.Join(t.TempDir(), "file"), text)
}
