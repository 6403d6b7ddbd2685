package imagelist

import (
	"path"
	"strings"

	"github.com/distribution/reference"
	"go.yaml.in/yaml/v3"
)

// kubernetes adds the images at any depth below n, so it needs no list of the kinds that contain pods. seen keeps
// aliases from repeating work.
func (f *file) kubernetes(n *yaml.Node, seen map[*yaml.Node]bool) {
	if n.Kind == yaml.ScalarNode || seen[n] {
		return
	}
	seen[n] = true
	if n.Kind == yaml.SequenceNode {
		for _, item := range items(n) {
			f.kubernetes(item, seen)
		}
		return
	}
	switch scalar(get(n, "kind")) {
	case "ConfigMap", "Secret", "CustomResourceDefinition", "Policy", "ClusterPolicy": // data, schemas and patterns
		return
	}
	for _, e := range fields(n) {
		switch e.key.Value {
		case "metadata", "status", "selector", "matchLabels", "nodeSelector", "rbd":
		case "containers", "initContainers", "ephemeralContainers":
			for _, c := range items(e.value) {
				f.podImage(c, "image", "imagePullPolicy")
			}
		case "image", "imageName":
			if get(e.value, "reference") != nil { // a volume
				f.podImage(e.value, "reference", "pullPolicy")
			} else if !isNull(e.value) {
				f.customImage(e.value)
			}
		default:
			f.kubernetes(e.value, seen)
		}
	}
}

// podImage adds the image of a container or volume.
func (f *file) podImage(n *yaml.Node, imageKey, policyKey string) {
	name := get(n, imageKey)
	if name == nil || name.Value == "auto" { // a patch, an operator or Istio sets it
		f.skip(n.Line, "the container names no image")
	} else if img, ok := f.image(name); ok {
		img.NeverPulled = scalar(get(n, policyKey)) == "Never"
		f.result.Images = append(f.result.Images, img)
	}
}

// customImage adds an image that a custom resource names outside a pod. Such a field may mean something else, such as
// a disk, so it counts only with a tag, a digest or a variable.
func (f *file) customImage(n *yaml.Node) {
	_, err := reference.ParseDockerRef(n.Value)
	if (err != nil || !strings.Contains(path.Base(n.Value), ":")) && !strings.Contains(n.Value, "${") {
		f.skip(n.Line, "this field is outside a container, and is not NAME:TAG")
	} else if img, ok := f.image(n); ok {
		f.result.Images = append(f.result.Images, img)
	}
}
