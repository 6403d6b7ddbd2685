// Command kubernetes checks that a real Kubernetes API server accepts cmd/release/cluster.yaml:
//
//	sudo apt-get install etcd-server kubernetes-client
//	sudo env "PATH=$PATH" GOWORK=off go run .
//
// It builds the server, which takes ten minutes the first time, and starts it with etcd in an isolated network
// namespace. There is no kubelet, so no pods run.
package main

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

const (
	manifest = "../../cmd/release/cluster.yaml"
	etcd     = "http://127.0.0.1:2379"
	server   = "https://127.0.0.1:6443"
	token    = "only-in-this-namespace"
	// within names the environment variable that passes the work directory to the copy of this program inside the
	// namespace.
	within = "DOCKCHAIN_KUBERNETES_IN"
)

func main() {
	run := outside
	if dir := os.Getenv(within); dir != "" {
		run = func() error { return inside(dir) }
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "kubernetes:", err)
		os.Exit(1)
	}
}

// outside builds kube-apiserver, which needs network access, and then reruns this program in a new network namespace.
func outside() (err error) {
	dir, err := os.MkdirTemp("", "dockchain-kubernetes-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	build := exec.Command("go", "build", "-o", dir, "k8s.io/kubernetes/cmd/kube-apiserver")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		return fmt.Errorf("building kube-apiserver: %w", err)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	again := exec.Command("unshare", "--net", "sh", "-c", `ip link set lo up && exec "$0"`, self)
	again.Env = append(os.Environ(), within+"="+dir)
	again.Stdout, again.Stderr = os.Stdout, os.Stderr
	return again.Run()
}

func inside(dir string) (err error) {
	key, tokens := filepath.Join(dir, "key.pem"), filepath.Join(dir, "tokens")
	if err := writeKey(key); err != nil {
		return err
	}
	if err := os.WriteFile(tokens, []byte(token+",admin,1,system:masters\n"), 0o600); err != nil {
		return err
	}
	for _, line := range [][]string{
		{"etcd", "--data-dir", filepath.Join(dir, "etcd"), "--listen-client-urls", etcd, "--advertise-client-urls", etcd, "--log-level", "error"},
		{
			filepath.Join(dir, "kube-apiserver"), "--etcd-servers", etcd, "--bind-address", "127.0.0.1", "--advertise-address", "127.0.0.1",
			"--cert-dir", filepath.Join(dir, "certificates"), "--service-cluster-ip-range", "10.0.0.0/24",
			"--service-account-issuer", server, "--service-account-key-file", key, "--service-account-signing-key-file", key,
			"--token-auth-file", tokens, "--authorization-mode", "RBAC",
		},
	} {
		stop, err := start(filepath.Join(dir, filepath.Base(line[0])+".log"), line)
		if err != nil {
			return err
		}
		defer stop()
	}
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(time.Second) {
		if err = kubectl(nil, "get", "--raw", "/readyz"); err == nil {
			break
		}
		if time.Now().After(end) {
			log, _ := os.ReadFile(filepath.Join(dir, "kube-apiserver.log"))
			return fmt.Errorf("the API server does not answer: %w\n%s", err, log[max(0, len(log)-4000):])
		}
	}
	for _, args := range [][]string{
		{"create", "namespace", "dockchain"}, // a dry run needs the namespace but does not create it
		{"apply", "--dry-run=server", "-f", manifest},
		{"apply", "-f", manifest},
		{"-n", "dockchain", "create", "secret", "generic", "site", "--from-file=secret=/dev/stdin"},
		{"-n", "dockchain", "get", "daemonset,service,configmap,secret"},
		{"delete", "--wait=false", "-f", manifest},
	} {
		if err := kubectl(os.Stdout, args...); err != nil {
			return fmt.Errorf("kubectl %q: %w", args, err)
		}
	}
	return nil
}

// start runs the command line with its output in the file log, and returns a function that kills it.
func start(log string, line []string) (stop func(), err error) {
	f, err := os.Create(log)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Stdout, cmd.Stderr = f, f
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() { _, _, _ = cmd.Process.Kill(), cmd.Wait(), f.Close() }, nil
}

func kubectl(out *os.File, args ...string) error {
	var said bytes.Buffer
	cmd := exec.Command("kubectl", append([]string{"--server", server, "--token", token, "--insecure-skip-tls-verify", "--kubeconfig", os.DevNull}, args...)...)
	cmd.Stdin, cmd.Stderr = bytes.NewReader([]byte("0123456789abcdef0123456789abcdef\n")), &said
	if out != nil {
		cmd.Stdout = out
	}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%w: %s", err, &said)
	}
	return nil
}

func writeKey(path string) error {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return err
	}
	return os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), 0o600)
}
