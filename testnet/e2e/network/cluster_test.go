//go:build e2e

package network

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// kubectl stands in for the real one: it keeps what it is told, each call in files of its own,
// and a command for the node's container is run in the one that is there. Whether Kubernetes
// takes the objects is told by testnet/kubernetes.
const kubectl = `#!/bin/sh
n=$(ls "$CALLS" | grep -c args)
printf '%s\n' "$@" > "$CALLS/$n.args"
case " $* " in
*" exec "*) while [ "$1" != -- ]; do shift; done; shift; exec docker exec dockchain "$@" ;;
*" -f - "* | *"/dev/stdin "*) cat > "$CALLS/$n.in" ;;
esac
`

// object is one of Kubernetes, as far as commands name it.
type object struct {
	Kind     string
	Metadata struct{ Name string }
	Spec     struct {
		Template struct {
			Spec struct {
				InitContainers []podContainer `yaml:"initContainers"`
				Containers     []podContainer
			}
		}
	}
}

type podContainer struct {
	Name, Image string
	Args        []string
}

func objects(t *testing.T, text string) map[string]object {
	t.Helper()
	all := map[string]object{}
	for d := yaml.NewDecoder(strings.NewReader(text)); ; {
		var o object
		if err := d.Decode(&o); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all[strings.ToLower(o.Kind)+"/"+o.Metadata.Name] = o
	}
}

// cluster types the commands of docs/clusters.md, with the image that was made for
// docs/container.md and a registry of the lab.
func (u *containerUser) cluster(l *siteLab) {
	u.t.Helper()
	file := testenv.ModulePath("docs/clusters.md")
	page := fixture.PageCommands(u.t, file)
	home := u.t.TempDir()
	calls := filepath.Join(home, "calls")
	for name, text := range map[string]string{
		"kubectl":                            kubectl,
		".config/containers/registries.conf": fmt.Sprintf("[[registry]]\nlocation = %q\ninsecure = true\n", l.host),
		".config/containers/policy.json":     `{"default": [{"type": "insecureAcceptAnything"}]}`,
		"calls/0.args":                       "",
	} {
		path := filepath.Join(home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
			u.t.Fatal(err)
		}
	}
	u.env = append(u.env, "HOME="+home, "CALLS="+calls, "PATH="+home+":"+strings.TrimPrefix(u.env[2], "PATH="))
	known := strings.ReplaceAll(strings.Join(page["Clusters"], "\n"), "registry.example", l.host)
	u.typed(strings.Split(known, "\n")[1:]...) // the first makes the image, which is there
	for _, heading := range []string{"Does it work?", "Settings", "The node as the only source", "Remove it"} {
		u.typed(page[heading]...)
	}

	told := func(n int, what string) string {
		b, err := os.ReadFile(filepath.Join(calls, strconv.Itoa(n)+what))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			u.t.Fatal(err)
		}
		return string(b)
	}
	applied := objects(u.t, told(1, ".in"))
	set := applied["daemonset/dockchain"].Spec.Template.Spec
	for _, c := range slices.Concat(set.InitContainers, set.Containers) {
		if c.Image != l.host+"/dockchain:1" {
			u.t.Errorf("%s is of %s", c.Name, c.Image)
		}
	}
	tool.New(u.t, "skopeo", "--insecure-policy").Must("inspect", "--tls-verify=false", "docker://"+l.gate.To+"/dockchain:1")
	asked := 0
	for ; told(asked+1, ".args") != ""; asked++ {
		args := strings.Split(strings.TrimSpace(told(asked+1, ".args")), "\n")
		if fault := misnamed(args, applied); fault != "" {
			u.t.Errorf("kubectl %q: %s", args, fault)
		}
	}
	if asked < 8 {
		u.t.Errorf("kubectl was called %d times", asked)
	}
	if secret := strings.TrimSpace(told(2, ".in")); len(secret) != 64 {
		u.t.Errorf("the secret has %d characters", len(secret))
	}
	u.folders(file)
}

// misnamed tells what a call of kubectl names that is not in the cluster.
func misnamed(args []string, applied map[string]object) string {
	containers := applied["daemonset/dockchain"].Spec.Template.Spec.Containers
	for i, arg := range args {
		if _, isThere := applied[arg]; strings.HasPrefix(arg, "daemonset/") && !isThere {
			return "there is no " + arg
		}
		if i == 0 {
			continue
		}
		switch _, isThere := applied[args[i-1]+"/"+arg]; args[i-1] {
		case "-n":
			if _, isThere := applied["namespace/"+arg]; !isThere {
				return "there is no namespace " + arg
			}
		case "daemonset", "configmap":
			if !isThere {
				return "there is no " + arg
			}
		case "-c":
			if !slices.ContainsFunc(containers, func(c podContainer) bool { return c.Name == arg }) {
				return "there is no container " + arg
			}
		case "-p": // for the container that writes hosts.toml
			var patch []struct{ Op, Path, Value string }
			if err := json.Unmarshal([]byte(arg), &patch); err != nil || len(patch) != 1 ||
				patch[0].Path != "/spec/template/spec/containers/1/args/-" || !slices.Contains(containers[1].Args, "--watch") {
				return "the patch is for another container"
			}
		}
	}
	return ""
}

// folders tries the lines for other distributions: each changes a folder wherever it is named.
func (u *containerUser) folders(page string) {
	u.t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		u.t.Fatal(err)
	}
	lines := regexp.MustCompile("`(sed 's\\\\\\|([^|]*)\\\\\\|([^|]*)\\\\\\|')`").FindAllStringSubmatch(string(text), -1)
	if len(lines) < 4 {
		u.t.Errorf("%s has %d lines for other distributions", page, len(lines))
	}
	for _, line := range lines {
		out := u.typed(strings.ReplaceAll(line[1], `\|`, "|") + " cmd/release/cluster.yaml")
		if !strings.Contains(out, line[3]) || strings.Contains(out, " "+line[2]) {
			u.t.Errorf("%s does not change the folder", line[1])
		}
	}
}
