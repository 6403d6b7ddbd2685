//go:build e2e && kubernetes

package chart

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

const (
	serverURL = "https://127.0.0.1:6443"
	serverCA  = "/run/apiserver/apiserver.crt"
	testdata  = "testnet/e2e/chart/testdata/"
)

// These commands work once enterCluster has returned true.
var (
	kubectl = command{"kubectl", "--namespace=dockchain"}
	helm    = command{"helm", "--namespace=dockchain"}
	install = command{
		"helm", "upgrade", "--install", "dockchain", chartDir, "--namespace=dockchain", "--create-namespace",
		"--set=image=registry.example/dockchain:1",
	}
)

// enterCluster is [sandbox.Enter] with a new API server. There are no controllers and no kubelet, so no pods run.
func enterCluster(t *testing.T) bool {
	t.Helper()
	tools := map[string]string{}
	for _, name := range []string{"etcd", "kube-apiserver", "helm", "kubectl"} {
		tools[name] = testenv.KubernetesTool(t, name)
	}
	if !sandbox.Enter(t, sandbox.Sid) {
		return false
	}
	for name, path := range tools {
		check(t, os.Symlink(path, "/usr/local/bin/"+name))
	}
	const etcd = "http://127.0.0.1:2379"
	sandbox.StartDaemon(t, exec.Command("etcd", "--data-dir=/run/etcd", "--log-level=error",
		"--listen-client-urls="+etcd, "--advertise-client-urls="+etcd, "--listen-peer-urls=http://127.0.0.1:2380",
	), func(ctx context.Context) error { return get(ctx, etcd+"/health") })

	writeFile(t, "/root/.kube/config", fmt.Sprintf(`current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: %q, certificate-authority: %q}}]
users: [{name: admin, user: {token: admin}}]
`, serverURL, serverCA))
	key := tempFile(t, command{"openssl"}.run(t, "genrsa", "2048"))
	sandbox.StartDaemon(t, exec.Command("kube-apiserver", "--etcd-servers="+etcd, "--cert-dir=/run/apiserver",
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
		"--service-cluster-ip-range=10.0.0.0/24", "--service-account-issuer="+serverURL,
		"--service-account-key-file="+key, "--service-account-signing-key-file="+key,
		"--token-auth-file="+tempFile(t, "admin,admin,1,system:masters\n"), "--authorization-mode=RBAC",
		"--allow-privileged", // as with kubeadm; Pod Security still applies
		"--admission-control-config-file="+testenv.ModulePath(testdata, "admission.yaml"),
	), func(context.Context) error {
		_, err := kubectl.try(t, "get", "--raw=/readyz")
		return err
	})
	kubectl.run(t, "create", "-f", testdata+"monitoring.yaml")
	await(t, "the monitoring types", func() bool {
		_, err := kubectl.try(t, "get", "servicemonitors,prometheusrules")
		return err == nil
	})
	return true
}

// createPod creates the pod "pod" from the DaemonSet, as its controller would.
func createPod(t *testing.T) {
	t.Helper()
	spec := field(t, "ds/dockchain", ".spec.template.spec")
	kubectl.run(t, "create", "-f", tempFile(t, fmt.Sprintf(
		`{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "pod"}, "spec": {"nodeName": %q, %s}`,
		machine, spec[1:])))
}

// field returns the value at a JSON path of an object.
func field(t *testing.T, object, path string) string {
	t.Helper()
	return kubectl.run(t, "get", object, "--output=jsonpath={"+path+"}")
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for timeout := time.After(time.Minute); !done(); {
		select {
		case <-timeout:
			t.Fatalf("timed out waiting for %s", what)
		case <-time.After(200 * time.Millisecond):
		}
	}
}
