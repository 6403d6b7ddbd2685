//go:build linux

package cluster

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/dockchains/dockchain/internal/testenv"
)

// ManifestImage is the image in a manifest for [Machine.StartPod], which replaces it with the cluster's own.
const ManifestImage = "localhost/dockchain:latest"

const (
	podName    = "dockchain"
	namespace  = "dockchain"
	siteSecret = "5f1d3c7a9b2e4f60817263544536271809f8e7d6c5b4a3921a2b3c4d5e6f7081"
)

// Manifest returns cmd/release/cluster.yaml.
func Manifest(t testing.TB) string {
	t.Helper()
	text, err := os.ReadFile(testenv.ModulePath("cmd/release/cluster.yaml"))
	check(t, err)
	return string(text)
}

// fields is a part of a Kubernetes object that is passed on unchanged.
type fields = map[string]any

type object struct {
	Kind     string
	Metadata struct{ Name, Namespace string }
	Data     map[string]string
	Spec     struct{ Template struct{ Spec podSpec } }
}

type podSpec struct {
	Volumes []volume
	Other   fields `yaml:",inline"`
}

type volume struct {
	Name      string
	ConfigMap *struct{ Name string } `yaml:"configMap"`
	Secret    fields
	Projected fields
	Other     fields `yaml:",inline"`
}

func parseManifest(t testing.TB, manifest string) (objects []object) {
	t.Helper()
	decoder := yaml.NewDecoder(strings.NewReader(strings.ReplaceAll(manifest, ManifestImage, NodeImage)))
	for {
		var o object
		err := decoder.Decode(&o)
		if errors.Is(err, io.EOF) {
			return objects
		}
		check(t, err)
		objects = append(objects, o)
	}
}

// podOf returns the spec of a static pod for the DaemonSet with the given name.
func podOf(t testing.TB, manifest, name string) fields {
	t.Helper()
	for _, o := range parseManifest(t, manifest) {
		if o.Kind == "DaemonSet" && o.Metadata.Name == name {
			return o.Spec.Template.Spec.static()
		}
	}
	t.Fatalf("the manifest has no DaemonSet %s", name)
	return nil
}

// StartPod starts the node's pod of a rendered chart, and waits until containerd asks its node. The pod has neither
// probes nor restarts.
func (m *Machine) StartPod(manifest string) {
	m.t.Helper()
	m.Run("rm", "-rf", "/run/configmaps")
	for _, o := range parseManifest(m.t, manifest) {
		switch o.Kind {
		case "ConfigMap":
			for name, text := range o.Data {
				if !m.Exists(Disk + "/ballast") { // the real disk may be fuller than the chart allows
					text = strings.Replace(text, `keep_free = "16.5%"`, `keep_free = "1GB"`, 1)
				}
				m.WriteFile("/run/configmaps/"+o.Metadata.Name+"/"+name, text)
			}
		case "Service":
			m.clusterDNS.Add(o.Metadata.Name+"."+o.Metadata.Namespace+".svc.cluster.local", m.Addr)
		}
	}
	m.WriteFile("/run/site/secret", siteSecret)
	m.startPod(podName, podOf(m.t, manifest, podName))
	m.Await("containerd to ask the node", func() bool {
		m.PID("node") // ends the test early if it has crashed
		return strings.Contains(m.Log("containerd"), "containerd asks the node")
	})
}

// static returns the pod's fields without references to the API server's objects.
func (s podSpec) static() fields {
	var volumes []fields
	for _, v := range s.Volumes {
		source := v.Other
		switch {
		case v.ConfigMap != nil:
			source = fields{"hostPath": fields{"path": "/run/configmaps/" + v.ConfigMap.Name}}
		case v.Secret != nil:
			source = fields{"hostPath": fields{"path": "/run/site"}}
		case v.Projected != nil:
			source = fields{"emptyDir": fields{}}
		}
		source["name"] = v.Name
		volumes = append(volumes, source)
	}
	s.Other["volumes"] = volumes
	delete(s.Other, "serviceAccountName")
	return s.Other
}

// StopPod ends dockchain's pod gracefully, and removes it.
func (m *Machine) StopPod() {
	m.t.Helper()
	m.Run("cri", "stop", podName)
}

// StartWorkload starts a pod with one container of the same name. It pulls the image if the machine lacks it.
func (m *Machine) StartWorkload(name, image string) {
	m.t.Helper()
	m.startPod(name, fields{"hostNetwork": true, "containers": []fields{{"name": name, "image": image}}})
}

func (m *Machine) startPod(name string, spec fields) {
	m.t.Helper()
	m.Run("cri", "start", m.writePod(name, fields{}, spec))
}

// writePod writes a pod's manifest, and returns its path.
func (m *Machine) writePod(name string, annotations, spec fields) string {
	m.t.Helper()
	pod, err := json.Marshal(fields{
		"apiVersion": "v1",
		"kind":       "Pod",
		"metadata":   fields{"name": name, "namespace": namespace, "annotations": annotations},
		"spec":       spec,
	})
	check(m.t, err)
	file := "/etc/kubernetes/" + name
	m.WriteFile(file, string(pod))
	return file
}
