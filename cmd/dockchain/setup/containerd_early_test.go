package setup

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestContainerdSocket(t *testing.T) {
	t.Parallel()
	const old, plugin = "[grpc]\naddress = '/old'\n", "[plugins.'" + grpcPlugin + "']\naddress = '/new'\n"
	for config, want := range map[string]string{
		"version = 3\n" + old:          "/old",
		"version = 3\n" + old + plugin: "/new",
		"version = 4\n" + plugin:       "/new",
		"version = 4\n" + old:          "/run/containerd/containerd.sock",
	} {
		if got := ContainerdSocket(earlyRoot(t, "{}", config).Root); got != want {
			t.Errorf("%q: got %s, want %s", config, got, want)
		}
	}
}

func TestUnpacksInParallel(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		version string
		limit   int
		want    bool
	}{{"2.4.0", 3, true}, {"2.4.0", 1, false}, {"2.3.8", 3, false}, {"", 3, false}} {
		config := fmt.Sprintf("version = 3\n[plugins.%q]\nmax_concurrent_unpacks = %d\n", transferPlugin, tt.limit)
		c, err := openContainerd(earlyRoot(t, "{}", config).Root)
		if c.version = tt.version; err != nil || c.unpacksInParallel() != tt.want {
			t.Errorf("%+v: got %t, %v", tt, c.unpacksInParallel(), err)
		}
	}
}

func TestSnapshotterDropIn(t *testing.T) {
	t.Parallel()
	const own = "[[plugins.'" + transferPlugin + "'.unpack_config]]\nsnapshotter = 'zfs'\n"
	for _, tt := range []struct{ config, version, want string }{
		{earlyConfigTOML, "2.1.9", "2 overlayfs dockchain"},
		{"version = 3\n", "", "3 overlayfs dockchain"},
		{"version = 3\n", "2.3.0", "3 overlayfs erofs dockchain"},
		{"version = 4\n", "", "4 overlayfs erofs dockchain"},
		{"version = 4\n" + own, "2.4.2", "4 zfs dockchain"},
	} {
		root := earlyRoot(t, "{}", "imports = ['*.drop']\n"+tt.config).Root
		path := filepath.Join(root, "etc/containerd/dockchain.drop")
		for range 2 { // the second time, the file exists
			text, err := snapshotterDropIn(root, path, "/data", tt.version)
			doc, _ := parseTOML([]byte(text))
			got := fmt.Sprint(doc["version"])
			for _, entry := range unpackEntries(doc) {
				got += fmt.Sprint(" ", lookup(entry, "snapshotter"))
			}
			if err != nil || got != tt.want || !strings.Contains(text, "/data/") || !strings.Contains(text, "runtimes") {
				t.Errorf("%+v: got %s, %v\n%s", tt, got, err, text)
			}
			write(t, path, text)
		}
	}
}
