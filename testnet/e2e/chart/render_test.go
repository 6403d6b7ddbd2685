//go:build e2e

package chart

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/pelletier/go-toml/v2"
	"go.yaml.in/yaml/v3"

	"github.com/dockchains/dockchain/internal/testenv"
)

var update = flag.Bool("update", false, "rewrite cmd/release/cluster.yaml")

const manifestHeader = `# Generated from cmd/release/chart: go test -tags e2e ./testnet/e2e/chart -run TestManifest -update
# docs/clusters.md explains how to use it.
`

// TestManifest is not parallel, so that it builds Helm once for the other tests.
func TestManifest(t *testing.T) {
	path := testenv.ModulePath("cmd/release/cluster.yaml")
	want := manifestHeader + newRenderer(t).run(t, "--set=existingSecret=site")
	if *update {
		writeFile(t, path, want)
	}
	if diff := cmp.Diff(want, readFile(t, path)); diff != "" {
		t.Errorf("cluster.yaml is outdated; run this test with -update (-chart +file):\n%s", diff)
	}
}

func TestPackage(t *testing.T) {
	t.Parallel()
	release := command{"env", "SOURCE_DATE_EPOCH=1", "go", "run", "./cmd/release"}
	archive := strings.TrimSpace(release.run(t, "-only=chart", "-version=v1.2.3-rc.1", "-out="+t.TempDir()))
	helm := command{testenv.KubernetesTool(t, "helm")}
	wantText(t, helm.run(t, "show", "chart", archive), "\nversion: 1.2.3-rc.1\n")
	const values = "--set=image=dockchain,existingSecret=site"
	helm.run(t, "lint", "--strict", archive, allValues, values)
	want := helm.run(t, "template", chartDir, allValues, values)
	got := helm.run(t, "template", archive, allValues, values)
	wantText(t, parse(t, got)["DaemonSet/dockchain"].Metadata.Labels["app.kubernetes.io/version"], "1.2.3-rc.1")
	got = regexp.MustCompile(`.*app.kubernetes.io/version: .*\n`).ReplaceAllString(got, "")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-source +package):\n%s", diff)
	}
}

func TestValues(t *testing.T) {
	t.Parallel()
	render := newRenderer(t)
	for arg, want := range map[string]string{
		"--set=distribution=k3s":                  "--hosts-dir=/var/lib/rancher/k3s/agent/etc/containerd/certs.d",
		"--set=distribution=rke2":                 "path: /var/lib/rancher/rke2/agent/containerd/io.containerd.",
		"--set=distribution=k0s":                  "/host/etc/k0s/containerd.d/certs.d",
		"--set=distribution=microk8s":             "--config-dir=/var/snap/microk8s/current/args",
		"--set=distribution=talos":                "--hosts-dir=/etc/cri/conf.d/hosts",
		"--set=distribution=k3s,paths.hosts=/a #": `"--hosts-dir=/a #"`,
		"--set=resources.limits.memory=2.5Gi":     `"2048MiB"`,
		"--set=resources.limits.memory=500M":      `"381MiB"`,
		"--set=resources.limits=null":             `"off"`,
		"--set=existingInvitation=acme":           "secretName: acme",
		"--set=imagePullSecrets[0].name=login":    "- name: login",
		"--set=tolerations=null,startupTaint=new": "- key: new",
		"--set=paths.certificates={/srv/ca}":      "/host/srv/ca",
		"--set=settings.mdns=true":                "mdns = true",
		"--set=settings.registry_ca=":             `registry_ca = ""`,
		"--set=quota=1GB":                         `keep_free = "16.5%"`,
		"--set=settings.storage.keep_free=5GB":    `keep_free = "5GB"`,
		"--set=podLabels.team=a":                  "\n        team: a\n",
		"--set=podAnnotations.owner=a":            `"owner":"a"`,
		"--set=affinity.nodeAffinity.a=b":         "nodeAffinity:",
		"--set=updateStrategy.type=OnDelete":      "type: OnDelete",
		"--set=extraEnv[0].name=TZ":               "- name: TZ",
		"--set=extraVolumes[0].name=more":         "\n        - name: more",
		"--set=extraVolumeMounts[0].name=more":    "\n            - name: more",
		"--set=machineLogins=true":                "- --logins",
		"--set=enabled=null,updateStrategy=null":  "maxUnavailable: 10%",
		"--api-versions=networking.gke.io/v1":     "kind: ResourceQuota",
	} {
		wantText(t, render.run(t, arg), want)
	}
}

func TestBadValues(t *testing.T) {
	t.Parallel()
	render := newRenderer(t)
	const rule = "trust.rules[0].images=a,trust.rules[0].signatures=1"
	const configure = "early.enabled=true,early.configureContainerd=true"
	for values, want := range map[string]string{
		"image=":      "image is required",
		"strcit=true": "'strcit' not allowed",
		"updateStrategy.rollingUpdate.maxSurge=1": "cannot have maxSurge",
		"quota=much":                         "/quota",
		"distribution=k4s":                   "/distribution",
		"paths.data=data":                    "/paths/data",
		"ports.registry=443":                 "/ports/registry",
		"except={https://quay.io}":           "/except/0",
		"startupTaint=new:NoSchedule":        "/startupTaint",
		"resources.limits.memory=512m":       "/resources/limits/memory",
		"existingSecret=a,invitation=b":      "set only one of",
		"settings.registry=127.0.0.1:5001":   "use the value ports.registry",
		"early.enabled=true,strict=true":     "only one of early.enabled and strict",
		"early.enabled=true,settings.site=":  "needs a site with a secret",
		"settings.storage.early_site=true":   "use the value early.enabled",
		"early.enabled=true,paths.data=/var": "outside of paths.data",
		"trust.rules[0].images=a":            "missing property 'signatures'",
		rule + ",trust.rules[0].of={eve}":    "not in trust.keys",

		configure + ",distribution=k3s":               "k3s generates",
		configure + ",nodeSelector.dockchain/early=a": "select machines by another",
	} {
		_, err := render.try(t, "--set="+values)
		wantText(t, fmt.Sprint(err), want)
	}
}

func TestRenderingIsRepeatable(t *testing.T) {
	t.Parallel()
	render := newRenderer(t)
	if diff := cmp.Diff(render.run(t), render.run(t)); diff != "" {
		t.Error(diff)
	}
}

func TestUmbrellaChart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "Chart.yaml"), "{apiVersion: v2, name: platform, version: 1.0.0}")
	check(t, os.CopyFS(filepath.Join(dir, "charts/dockchain"), os.DirFS(testenv.ModulePath(chartDir))))
	render := command{testenv.KubernetesTool(t, "helm"), "template", dir, "--set=global.team=a,dockchain.strict=true"}
	wantText(t, render.run(t, "--set=dockchain.image=a"), "kind: DaemonSet")
	if out := render.run(t, "--set=dockchain.enabled=false"); strings.TrimSpace(out) != "" {
		t.Errorf("a disabled chart has objects:\n%s", out)
	}
}

func TestTextStaysText(t *testing.T) {
	t.Parallel()
	const text = " a\"\nmdns = true\r\n---\nkind: Pod # ''' \\ {{ fail 1 }} $(HOME) <&> é\u2028\t\n"
	file := tempFile(t, text)
	render := newRenderer(t)
	for _, key := range []string{"invitation", "proxy.url", "proxy.noProxy[0]", "settings.site", "trust.keys.a[0]"} {
		render = append(render, "--set-file="+key+"="+file)
	}
	all := parse(t, render.run(t))
	var files struct {
		Site    string
		NoProxy []string `toml:"no_proxy"`
		Person  []struct{ Keys []string }
	}
	for _, content := range all["ConfigMap/config"].Data {
		check(t, toml.Unmarshal([]byte(content), &files))
	}
	for key, got := range map[string]string{
		"invitation":    all["Secret/dockchain-invitation"].Data["secret"],
		"proxy.url":     all["Secret/dockchain-proxy"].Data["secret"],
		"proxy.noProxy": files.NoProxy[0],
		"settings":      files.Site,
		"trust.keys":    files.Person[0].Keys[0],
	} {
		if got != text {
			t.Errorf("%s = %q, want %q", key, got, text)
		}
	}
}

// Kubernetes can lose the timer of minReadySeconds while a machine has two pods of a DaemonSet.
func TestGuardWaitsWithProbe(t *testing.T) {
	t.Parallel()
	guard := parse(t, newRenderer(t).run(t, "--set=strict=true"))["DaemonSet/dockchain-guard"].Spec
	if delay := guard.Template.Spec.Containers[0].Startup.Delay; guard.MinReady != 0 || delay == 0 {
		t.Errorf("minReadySeconds is %d and the probe's delay %d, want only the delay", guard.MinReady, delay)
	}
}

func TestRestarts(t *testing.T) {
	t.Parallel()
	render := append(newRenderer(t), allValues, "--set=invitation=old")
	before := parse(t, render.run(t))["DaemonSet/dockchain"]
	for values, want := range map[string]bool{
		"quota=1GB":                true,
		"invitation=new":           true,
		"proxy.url=http://new":     true,
		"trust.keys.carol={key}":   true,
		"settings.log_level=debug": true,
		"dashboard.enabled=false":  false,
	} {
		after := parse(t, render.run(t, "--set="+values))["DaemonSet/dockchain"]
		if got := !cmp.Equal(before, after); got != want {
			t.Errorf("%s replaces the pods: %v, want %v", values, got, want)
		}
	}
}

func TestEarlyValues(t *testing.T) {
	t.Parallel()
	render := append(newRenderer(t), "--set=early.enabled=true")
	for values, want := range map[string]string{
		"invitation=text":                "early_site = true",
		"settings.storage.keep_free=1GB": "early_site = true",
		"distribution=k3s":               `path: "/run/k3s/containerd"`,
		"paths.socket=/run/cri/cri.sock": "--containerd=/containerd/run/cri.sock",
		"paths.mounts=/srv/mounts":       `mountPath: "/srv/mounts"`,
		"early.nodeSelector.pool=gpu":    "  nodeSelector:\n    kubernetes.io/os: linux\n    pool: gpu\n",
	} {
		wantText(t, render.run(t, "--set="+values), want)
	}
	const snapshotter = "DaemonSet/dockchain-mounts"
	before, after := parse(t, render.run(t)), parse(t, render.run(t, "--set=quota=1GB"))
	if diff := cmp.Diff(before[snapshotter], after[snapshotter]); diff != "" {
		t.Errorf("a setting of the node restarts the snapshotter:\n%s", diff)
	}
	// With --reuse-values, an upgrade lacks the values that the installed chart did not have.
	newRenderer(t).run(t, "--set=early=null,paths.mounts=null,paths.socket=null")
}

func TestVerifiedOnly(t *testing.T) {
	t.Parallel()
	render := append(newRenderer(t), "--set=early.enabled=true,early.verifiedOnly=true,strict=true")
	if strings.Contains(render.run(t), "early_site") {
		t.Error("the node trusts its site")
	}
	if pod := render.run(t, "--show-only=templates/early.yaml"); strings.Contains(pod, "name: data") {
		t.Errorf("the snapshotter can reach the node:\n%s", pod)
	}
}

func TestEarlyPolicyFollowsTheCluster(t *testing.T) {
	t.Parallel()
	render := append(newRenderer(t), "--set=early.enabled=true")
	if out := render.run(t); strings.Contains(out, "AdmissionPolicy") || strings.Contains(out, "hostPID") {
		t.Errorf("early.enabled alone installs too much:\n%s", out)
	}
	for _, version := range []string{"v1alpha1", "v1beta1", "v1"} {
		api := "admissionregistration.k8s.io/" + version
		render = append(render, "--api-versions="+api+"/MutatingAdmissionPolicy")
		wantText(t, render.run(t), "apiVersion: "+api+"\nkind: MutatingAdmissionPolicy\n")
	}
}

func TestMonitoring(t *testing.T) {
	t.Parallel()
	all := parse(t, newRenderer(t).run(t, allValues))
	var rules struct{ Groups any }
	check(t, yaml.Unmarshal([]byte(readFile(t, testenv.ModulePath("docs/alerts.yml"))), &rules))
	if diff := cmp.Diff(rules.Groups, all["PrometheusRule/dockchain"].Spec.Groups); diff != "" {
		t.Errorf("alerts (-docs +chart):\n%s", diff)
	}
	dashboard := readFile(t, testenv.ModulePath("docs/grafana.json"))
	if diff := cmp.Diff(dashboard, all["ConfigMap/dashboard"].Data["dockchain.json"]); diff != "" {
		t.Errorf("dashboard (-docs +chart):\n%s", diff)
	}
}
