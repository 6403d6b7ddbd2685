//go:build e2e && linux && kubernetes

package cluster_test

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const (
	manualImage = cluster.ManualHost + "/dockchain:1"
	pullSecret  = `"imagePullSecrets": [{"name": "login"}],`
)

// TestKubernetesManual types all commands of docs/clusters.md in order, and checks their effects.
func TestKubernetesManual(t *testing.T) {
	l := newKubeLab(t)
	for range 2 {
		l.join(cluster.MachineConfig{}, "--node-labels=topology.kubernetes.io/zone=west-1a").InstallSystemctl()
	}
	r := newManualReader(l)
	l.step("install", r.install)
	l.step("pull", r.pull)
	l.step("page", openPodPage)
	l.step("upgrade and roll back", r.upgrade)
	l.step("zones", r.zones)
	l.step("early start", r.startEarly)
	l.step("strict", r.strict)
	l.step("uninstall and rescue", r.uninstall)
	l.step("without Helm", r.withoutHelm)
}

// A manualReader follows the manual.
type manualReader struct {
	page     string
	commands []string // that are not typed yet
	secret   string   // of the site
}

// newManualReader saves the files that the manual shows.
func newManualReader(l *kubeLab) *manualReader {
	page := l.shell("cat docs/clusters.md")
	page = strings.NewReplacer("\\\n", "", "linux/amd64", "linux/"+runtime.GOARCH).Replace(page)
	save := func(name, text string) { l.kube.Control.Run("sh", "-c", `printf %s "$1" >"$0"`, name, text) }
	for _, block := range regexp.MustCompile("(?s)```yaml\n# (\\S+)\n(.*?)```").FindAllStringSubmatch(page, -1) {
		save(block[1], block[2])
	}
	save("cosign.pub", publicKey(l.t))
	r := &manualReader{page: page}
	for line := range strings.Lines(page) {
		if command, ok := strings.CutPrefix(line, "$ "); ok {
			r.commands = append(r.commands, strings.TrimSpace(command))
		}
	}
	return r
}

// typeUpTo types the next commands, up to the first that contains text. It returns the output of that one.
func (r *manualReader) typeUpTo(l *kubeLab, text string) (output string) {
	l.t.Helper()
	last := slices.IndexFunc(r.commands, func(command string) bool { return strings.Contains(command, text) })
	if last < 0 {
		l.t.Fatalf("the manual has no further command with %q", text)
	}
	for _, command := range r.commands[:last+1] {
		output = l.shell(command)
	}
	r.commands = r.commands[last+1:]
	return output
}

func (r *manualReader) install(l *kubeLab) {
	l.kube.Control.WriteFile("/root/.docker/config.json", dockerConfig(cluster.ManualHost))
	printed := r.typeUpTo(l, "-push")
	wantText(l.t, printed, r.commands[0]+"@sha256:")
	r.commands[0] = printed
	r.typeUpTo(l, "helm install")
	l.awaitRollout()
	r.secret = l.secret()
	first := l.machines[0]
	wantText(l.t, l.field("pod/"+l.podOn(first).Metadata.Name, ".spec.priority"), "2000001000")
	wantConfined(l.t, first, "node", 65534)
	wantConfined(l.t, first, "containerd", 0)
}

func (r *manualReader) pull(l *kubeLab) {
	api := l.Registry.Push(cluster.OpenHost+"/api:1.4", cluster.Layer(l.t, "api", nil))
	r.typeUpTo(l, "kubectl run api")
	l.awaitPod("api")
	l.wantDirect(api, false)
	l.pullFromAllRegistries(l.machines)

	l.kubectl("create", "secret", "generic", "login", "--namespace=default", "--type=kubernetes.io/dockerconfigjson",
		"--from-literal=.dockerconfigjson="+dockerConfig(cluster.BearerHost))
	private := l.push(cluster.BearerHost)
	for _, m := range l.machines {
		l.runPod("private-"+m.Name, m, private, pullSecret)
		wantNoCredentials(l.t, m)
	}
	l.wantDirect(private, false)
	l.wantShared(private, 2)

	wantText(l.t, r.typeUpTo(l, "helm test"), "Succeeded", "through the node")
	wantText(l.t, r.typeUpTo(l, "status --site"), "m1", "m2")
	wantText(l.t, r.typeUpTo(l, "stats registries"), cluster.OpenHost, cluster.BearerHost)
	wantText(l.t, r.typeUpTo(l, "logs ds/dockchain"), "containerd asks the node")
	if report := l.machines[0].Dockchain("doctor"); strings.Contains(report, "UPnP") {
		l.t.Errorf("doctor does not know that it runs in a pod:\n%s", report)
	}
}

// openPodPage types the kubectl commands of docs/page.md.
func openPodPage(l *kubeLab) {
	control, pod := l.kube.Control, l.podOn(l.machines[1]).Metadata.Name
	command := func(verb string) string {
		return strings.ReplaceAll(l.shell("grep -o 'kubectl .* "+verb+" .*' docs/page.md"), "POD", pod)
	}
	wantText(l.t, l.shell(command("get")), pod)
	control.StartDaemon("sh", "-c", command("port-forward"))
	control.Await("the forwarded port", func() bool { return control.Run("ss", "-Hltn", "sport", "4780") != "" })
	overview := testenv.OpenPage(l.t, control.Transport("127.0.0.1:4780"), l.shell(command("exec")))
	wantText(l.t, overview, `"m2"`)
}

func (r *manualReader) upgrade(l *kubeLab) {
	m, image := l.machines[0], l.push(cluster.OpenHost)
	l.pull(image, "", m)
	for _, step := range []struct{ command, quota string }{{"-f values.yaml", "50GB"}, {"helm rollback", "20GB"}} {
		r.typeUpTo(l, step.command)
		l.awaitRollout()
		wantText(l.t, m.Run("cat", rootOf(m, "node")+"/config/config.toml"), step.quota)
		l.wantSecret(r.secret)
	}
	l.pull(image, "", l.machines[1]) // the third pod serves what the first one pulled
	l.wantShared(image, 2)
}

func (r *manualReader) zones(l *kubeLab) {
	r.typeUpTo(l, "zones=true")
	l.awaitRollout()
	wantText(l.t, l.machines[0].Dockchain("status", "--site", "-o", "json"), "west-1a")
}

func (r *manualReader) startEarly(l *kubeLab) {
	r.typeUpTo(l, "dockchain/early=true")
	l.awaitRollout()
	early := l.runEarlyPod(cluster.BearerHost, pullSecret)
	early.finish()
	check(l.t, early.read(rootOf(early.taker, "early"), 0, earlyFiles))

	r.typeUpTo(l, "dockchain/early-")
	l.kubectl("delete", "pod", "early", "--namespace=default")
	early.taker.Run("sh", "-ec", regexp.MustCompile("snapshots=[^`]+").FindString(r.page))
	r.typeUpTo(l, "early.enabled=false")
	l.wantImageUsable(early, pullSecret)
}

func (r *manualReader) strict(l *kubeLab) {
	r.typeUpTo(l, "strict.yaml")
	l.awaitRollout()
	l.wantRefused(l.push(cluster.OpenHost), "", "403 Forbidden", l.machines...)
	l.wantPullsShared(cluster.PublicHost)
	l.wantSecret(r.secret)
}

// The pods of the second machine miss the uninstall, as if it were off.
func (r *manualReader) uninstall(l *kubeLab) {
	off, containers := l.machines[1], []string{"containerd", "guard"}
	for _, name := range containers {
		signal(off, name, "STOP")
	}
	r.typeUpTo(l, "helm uninstall")
	off.Await("the kubelet to stop the node", func() bool {
		_, err := off.Try("cri", "pid", "node")
		return err != nil
	})
	for _, name := range containers {
		off.KillContainer(name)
	}
	l.wantRestored(l.machines[0])
	l.wantRefused(l.push(cluster.OpenHost), "", "connection refused", off)

	present := regexp.MustCompile(cluster.ManualHost + `/dockchain\S+`).FindString(l.shell("kubectl get nodes -o yaml"))
	l.shell(fmt.Sprintf("sed -i 's|%s|%s|' rescue.yaml", manualImage, present))
	r.typeUpTo(l, "delete -f rescue.yaml")
	l.wantRestored(l.machines...)
}

func (r *manualReader) withoutHelm(l *kubeLab) {
	for _, command := range []string{"create secret", "existingSecret=site"} {
		r.typeUpTo(l, command)
		l.awaitRollout()
		l.wantPullsShared(cluster.OpenHost)
	}
	if len(r.commands) > 0 {
		l.t.Errorf("no step types %q", r.commands)
	}
}

// dockerConfig returns a config.json with the login for a registry.
func dockerConfig(host string) string {
	return fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, host, base64.StdEncoding.EncodeToString([]byte(cluster.Login)))
}
