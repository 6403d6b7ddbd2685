package loader

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/dockchains/dockchain/node/transport/engine"
)

// hostWith returns a file system with containerd's default configuration file and one process.
func hostWith(config, uid, command string) fstest.MapFS {
	return fstest.MapFS{
		"etc/containerd/config.toml":   {Data: []byte(config)},
		"etc/containerd/conf.d/a.toml": {Data: []byte(`root = "/big"`)},
		"etc/other.toml":               {Data: []byte("root = '/big'\n[grpc]\naddress = '/other.sock'")},
		"proc/7/cmdline":               {Data: []byte(strings.ReplaceAll(command, " ", "\x00"))},
		"proc/7/status":                {Data: []byte("Name:\tcontainerd\nUid:\t" + uid + "\t0")},
		"var/lib/containerd/file":      {},
		"big/file":                     {},
	}
}

func TestImageDir(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ socket, config, uid, command, want string }{
		"classic store":     {"", "", "0", "containerd", "/docker"},
		"defaults":          {containerdSocket, "", "0", "/usr/bin/containerd", containerdRoot},
		"started by Docker": {"/run/docker/c.sock", "", "0", "containerd --config /unreadable", "/docker"},
		"hidden process":    {"/var" + containerdSocket, `root = "/big"`, "0", "", "/big"},
		"imports":           {containerdSocket, `imports = ["config.toml", "conf.d/*"]`, "0", "", "/big"},
		"flags":             {"/x.sock", `root = "/etc"`, "0", "containerd --root=/big -a /x.sock", "/big"},
		"other file":        {"/other.sock", "", "0", "containerd -c /etc/other.toml", "/big"},
		"other containerd":  {containerdSocket, "", "0", "containerd -c /etc/other.toml", containerdRoot},
		"other user":        {containerdSocket, "", "1000", "containerd --root /big", containerdRoot},
		"missing directory": {containerdSocket, `root = "/none"`, "0", "", "/docker"},
	} {
		got := imageDir(hostWith(tt.config, tt.uid, tt.command), engine.Machine{Root: "/docker", Containerd: tt.socket})
		if got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

func FuzzImageDir(f *testing.F) {
	f.Add(`imports = ["*", "["]`, "containerd --root")
	f.Fuzz(func(t *testing.T, config, command string) {
		m := engine.Machine{Root: "/docker", Containerd: containerdSocket}
		if imageDir(hostWith(config, "0", command), m) == "" {
			t.Error("no directory")
		}
	})
}
