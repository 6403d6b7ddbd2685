//go:build e2e

package chart

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const withConfigurer = "--set=early.enabled=true,early.configureContainerd=true"

func TestNodePolicyFollowsTheVersion(t *testing.T) {
	t.Parallel()
	render := append(newRenderer(t), withConfigurer, "--set=startupTaint=new")
	for version, want := range map[string]bool{"": true, "1.29.9": false, "v1.30.0-eks-036c24b": true, "1.34.2": true} {
		all := parse(t, render.run(t, "--kube-version="+version))
		for _, kind := range []string{"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"} {
			for _, name := range []string{"dockchain-dockchain", "dockchain-configure-dockchain"} {
				if _, got := all[kind+"/"+name]; got != want {
					t.Errorf("Kubernetes %q gets %s/%s: %v, want %v", version, kind, name, got, want)
				}
			}
		}
	}
}

func TestNamespaceNeedsAChoice(t *testing.T) {
	t.Parallel()
	render := newRenderer(t)
	for args, want := range map[string]bool{
		"-n dockchain": true,
		"-n dockchain --set=labelNamespace=false":  false,
		"-n platform --set=labelNamespace=true":    true,
		"-n platform --set=labelNamespace=false":   false,
		"-n default":                               false,
		"-n kube-system --set=labelNamespace=true": false,
	} {
		if got := strings.Contains(render.run(t, strings.Fields(args)...), "kind: Namespace"); got != want {
			t.Errorf("%s renders the namespace: %v, want %v", args, got, want)
		}
	}
	_, err := render.try(t, "--namespace=platform")
	wantText(t, fmt.Sprint(err), "labelNamespace=true", "labelNamespace=false", "pruning")
}

func TestLabelsAndResources(t *testing.T) {
	t.Parallel()
	render := append(newRenderer(t),
		"--api-versions=networking.gke.io/v1,admissionregistration.k8s.io/v1/MutatingAdmissionPolicy")
	for _, values := range []string{allValues, withConfigurer} {
		for name, o := range parse(t, render.run(t, values)) {
			wantLabels(t, name, o.Metadata, "name", "instance", "managed-by")
			pod := o.Spec.Template
			for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
				wantLabels(t, "the pod of "+name, pod.Metadata, "name", "instance")
				if r := c.Resources; r.Requests["cpu"] == "" || r.Requests["memory"] == "" || r.Limits["memory"] == "" {
					t.Errorf("the container %s of %s has the resources %v", c.Name, name, r)
				}
			}
			if selector := fmt.Sprint(o.Spec.Selector); strings.Contains(selector, "app.kubernetes.io") {
				t.Errorf("the selector of %s has changed to %s", name, selector)
			}
		}
	}
}

func wantLabels(t *testing.T, name string, m metadata, keys ...string) {
	t.Helper()
	for _, key := range keys {
		if m.Labels["app.kubernetes.io/"+key] == "" {
			t.Errorf("%s lacks the label app.kubernetes.io/%s", name, key)
		}
	}
}

func TestUsersLabelsWin(t *testing.T) {
	t.Parallel()
	const key = "app.kubernetes.io/name"
	const labels = `{"app": "mine", "` + key + `": "mine"}`
	all := parse(t, newRenderer(t).run(t, allValues, "--set-json=podLabels="+labels, "--set-json=alerts.labels="+labels))
	pod := all["DaemonSet/dockchain"].Spec.Template.Metadata.Labels
	if pod[key] != "mine" || pod["app"] != "dockchain" { // the selector needs this one
		t.Errorf("the pod has the labels %v", pod)
	}
	wantText(t, all["PrometheusRule/dockchain"].Metadata.Labels[key], "mine")
}

// Helm reuses the stored values of a release in an upgrade, and the schema refuses unknown ones.
func TestStoredCheckImageIsAccepted(t *testing.T) {
	t.Parallel()
	newRenderer(t).run(t, "--set=strict=true,checkImage=true")
}
