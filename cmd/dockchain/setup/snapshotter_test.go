package setup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	earlyDaemonJSON = `{"features": {"containerd-snapshotter": true}, "storage-driver": "overlayfs"}`
	earlyConfigTOML = "version = 2\n[plugins.'io.containerd.grpc.v1.cri'.containerd.runtimes.runc.options]\nSystemdCgroup = true\n"
)

func earlyRoot(t *testing.T, daemon, config string) Options {
	t.Helper()
	root := t.TempDir()
	for path, text := range map[string]string{"etc/docker/daemon.json": daemon, "etc/containerd/config.toml": config} {
		path = filepath.Join(root, path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return Options{Root: root, Registry: "127.0.0.1:5000", Mirror: "127.0.0.1:5005", Hosts: []string{"quay.io"}}
}

func applyEarly(client string, o Options) error {
	e := Early{Root: o.Root, Store: "/store", Command: []string{"/dockchain", "mounts"}}
	mirror, err := For(client, o)
	if err != nil {
		return err
	}
	if client == "podman" {
		p, err := ForEarly(e)
		return errors.Join(err, Steps{mirror, p}.Apply())
	}
	steps, err := Steps{mirror}.WithSnapshotter(client, e, o)
	return errors.Join(err, steps.Apply())
}

func revertEarly(client, root string) error {
	steps, err := UndoEarly(client, root)
	if err := errors.Join(err, steps.Apply()); err != nil {
		return err
	}
	p, err := Undo(client, root)
	return errors.Join(err, p.Apply())
}

func textAt(path ...string) string {
	b, _ := os.ReadFile(filepath.Join(path...))
	return string(b)
}

func checkEarlyClients(t *testing.T, root string, want []string) {
	t.Helper()
	if got := EarlyClients(root); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("got clients %v, want %v", got, want)
	}
	containerd := slices.Contains(want, "containerd")
	snapshotter := containerd || slices.Contains(want, "docker")
	all := textAt(UnitOf(root)) + textAt(socketUnitOf(root)) + textAt(root, "etc/containerd/config.toml")
	for word, present := range map[string]bool{
		"ExecStart": len(want) > 0, podmanFlag: slices.Contains(want, "podman"),
		containerdFlag: snapshotter, "ListenStream": snapshotter, "proxy_plugins": snapshotter,
		"'diff'": snapshotter, diffService: slices.Contains(want, "docker"), "differ = 'dockchain-diff'": containerd,
		configPathKey: containerd, "{SystemdCgroup = true}": containerd, "'overlayfs'": containerd,
	} {
		if strings.Contains(all, word) != present {
			t.Fatalf("with %v, want %q present: %t\n%s", want, word, present, all)
		}
	}
}

func TestEarlyInAnyOrder(t *testing.T) {
	t.Parallel()
	const c, d, p = "containerd", "docker", "podman"
	orders := [][]string{{c, d, p}, {c, p, d}, {d, c, p}, {d, p, c}, {p, c, d}, {p, d, c}}
	for _, setups := range orders {
		for _, undos := range orders {
			o := earlyRoot(t, earlyDaemonJSON, earlyConfigTOML)
			for i, client := range append(setups, setups[0]) {
				if err := applyEarly(client, o); err != nil {
					t.Fatal(err)
				}
				checkEarlyClients(t, o.Root, setups[:min(i+1, 3)])
			}
			for i, client := range undos {
				if err := revertEarly(client, o.Root); err != nil {
					t.Fatal(err)
				}
				checkEarlyClients(t, o.Root, undos[i+1:])
			}
			if got := textAt(o.Root, "etc/docker/daemon.json") + textAt(o.Root, "etc/containerd/config.toml"); got != earlyDaemonJSON+earlyConfigTOML {
				t.Errorf("%v, then %v left %s", setups, undos, got)
			}
		}
	}
}

func TestEarlyUndoWithoutRecords(t *testing.T) {
	t.Parallel()
	for _, client := range []string{"docker", "containerd"} {
		o := earlyRoot(t, earlyDaemonJSON, "")
		if err := errors.Join(applyEarly(client, o), os.RemoveAll(filepath.Join(o.Root, "etc/dockchain")), revertEarly(client, o.Root)); err != nil {
			t.Fatal(err)
		}
		checkEarlyClients(t, o.Root, nil)
		if got := textAt(o.Root, "etc/docker/daemon.json"); strings.Contains(got, driverValue) {
			t.Errorf("daemon.json is %s", got)
		}
	}
}

func TestEarlyRefusals(t *testing.T) {
	t.Parallel()
	o := earlyRoot(t, "{}", "version = 3\n[plugins.'io.containerd.cri.v1.images']\ndiscard_unpacked_layers = true\n")
	for name, err := range map[string]error{
		"classic store":    applyEarly("docker", o),
		"discarded layers": applyEarly("containerd", o),
		"old version":      checkVersion("Docker", "20.10.24", 28, 0),
	} {
		if !errors.Is(err, ErrNoSnapshotter) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	checkEarlyClients(t, o.Root, nil)
}
