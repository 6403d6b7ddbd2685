package setup

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const daemonJSON = "etc/docker/daemon.json"

// Conflicts between daemon.json and dockerd's flags are detected for every source of flags.
func TestFlagsOfDockerd(t *testing.T) {
	t.Parallel()
	const exec = "[Service]\nExecStart=/usr/bin/dockerd -H fd:// "
	for name, c := range map[string]struct {
		files map[string]string
		fails string // "" where it does not
	}{
		"unit":                {map[string]string{"usr/lib/systemd/system/docker.service": exec + "--registry-mirror=https://m.example\n"}, "docker.service"},
		"two words":           {map[string]string{"lib/systemd/system/docker.service": exec + "\\\n  --registry-mirror https://m.example\n"}, "docker.service"},
		"drop-in":             {map[string]string{"lib/systemd/system/docker.service": exec, "etc/systemd/system/docker.service.d/mirror.conf": "[Service]\nExecStart=\nExecStart=/usr/bin/dockerd --registry-mirror=https://m.example\n"}, "mirror.conf"},
		"taken out again":     {map[string]string{"lib/systemd/system/docker.service": exec + "--registry-mirror=https://m.example\n", "etc/systemd/system/docker.service.d/a.conf": "[Service]\nExecStart=\nExecStart=/usr/bin/dockerd\n"}, ""},
		"unit of their own":   {map[string]string{"lib/systemd/system/docker.service": exec + "--registry-mirror=https://m.example\n", "etc/systemd/system/docker.service": exec}, ""},
		"environment":         {map[string]string{"lib/systemd/system/docker.service": "[Service]\nEnvironment=\"X=--registry-mirror=https://m.example --debug\"\nExecStart=/usr/bin/dockerd $X\n"}, "docker.service"},
		"Debian":              {map[string]string{"etc/default/docker": "# DOCKER_OPTS=\"--dns 8.8.8.8\"\nDOCKER_OPTS=\"--registry-mirror=https://m.example\"\n"}, "etc/default/docker"},
		"Fedora":              {map[string]string{"etc/sysconfig/docker": "OPTIONS='--selinux-enabled --registry-mirror=https://m.example'\n"}, "etc/sysconfig/docker"},
		"ours already":        {map[string]string{"etc/default/docker": "DOCKER_OPTS='--registry-mirror=https://m.example --registry-mirror=http://127.0.0.1:5005'\n"}, ""},
		"a comment":           {map[string]string{"etc/default/docker": "#DOCKER_OPTS=\"--registry-mirror=https://m.example\"\n"}, ""},
		"running":             {map[string]string{"proc/7/cmdline": "/usr/bin/dockerd\x00--registry-mirror=https://m.example\x00"}, "process 7"},
		"a second daemon":     {map[string]string{"run/docker.pid": "8", "proc/8/cmdline": "dockerd\x00", "proc/7/cmdline": "dockerd\x00--registry-mirror=https://m.example\x00"}, ""},
		"a stale pid file":    {map[string]string{"run/docker.pid": "8", "proc/7/cmdline": "dockerd\x00--registry-mirror=https://m.example\x00"}, "process 7"},
		"another program":     {map[string]string{"proc/7/cmdline": "/usr/bin/grep\x00--registry-mirror=https://m.example\x00"}, ""},
		"another setting":     {map[string]string{"lib/systemd/system/docker.service": exec, daemonJSON: `{"hosts": ["tcp://127.0.0.1:2375"]}`}, "hosts"},
		"settings that agree": {map[string]string{"lib/systemd/system/docker.service": exec + "--log-opt max-size=1m\n", daemonJSON: `{"log-driver": "json-file"}`}, ""},
		"unread settings":     {map[string]string{"lib/systemd/system/docker.service": exec, "etc/default/docker": "DOCKER_OPTS='--mtu 1400'\n", daemonJSON: `{"mtu": 1400}`}, ""},
	} {
		root := lay(t, c.files)
		before := tree(t, root)
		_, err := For("docker", options(root))
		if c.fails == "" && err != nil || c.fails != "" && (!errors.Is(err, ErrWouldFail) || !strings.Contains(err.Error(), c.fails)) {
			t.Errorf("%s: %v", name, err)
		}
		if d := cmp.Diff(before, tree(t, root)); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

// Setup edits the right files for non-default Docker installations.
func TestWhereDockerReads(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files map[string]string
		want  []string
	}{
		"snap":             {map[string]string{"var/snap/docker/current/config/daemon.json": `{"log-level": "error"}`}, []string{"var/snap/docker/current/config/daemon.json"}},
		"snap and another": {map[string]string{"var/snap/docker/current/config/daemon.json": `{}`, "usr/bin/dockerd": ""}, []string{"var/snap/docker/current/config/daemon.json", daemonJSON}},
		"--config-file":    {map[string]string{"lib/systemd/system/docker.service": "[Service]\nExecStart=/usr/bin/dockerd --config-file /opt/docker.json\n"}, []string{"opt/docker.json"}},
	} {
		root := lay(t, c.files)
		before := tree(t, root)
		var got []string
		for _, f := range apply(t, "docker", options(root)).Files {
			rel, _ := filepath.Rel(root, f.Path)
			got = append(got, rel)
			if !strings.Contains(read(t, f.Path), "http://127.0.0.1:5005") {
				t.Errorf("%s: %s is %q", name, rel, f.Content)
			}
		}
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%s: %s", name, d)
		}
		undo(t, "docker", root)
		if d := cmp.Diff(before, tree(t, root)); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestDaemonJSONAsSaved(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"\ufeff{\r\n  \"mtu\": 1400\r\n}\r\n":             "",
		"\ufeff":                                          "",
		"{\n  // ours\n  \"mtu\": 1400\n}\n":              "line 2 is a comment",
		"{\n  “mtu”: 1400\n}\n":                           "line 2 has a curly quote",
		"# ours\n{}\n":                                    "line 1 is a comment",
		"{\"mtu\": 1400,}":                                "line 1: ",
		"\xff\xfe{\x00}\x00":                              "UTF-16",
		"{\"insecure-registries\": [\"registry.lan\"]}\n": "",
	} {
		root := lay(t, map[string]string{daemonJSON: text})
		before := tree(t, root)
		p, err := For("docker", options(root))
		if want != "" {
			if !errors.Is(err, ErrUnreadable) || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: %v", text, err)
			}
			continue
		}
		if err == nil {
			err = p.Apply()
		}
		if err != nil || !strings.Contains(read(t, filepath.Join(root, daemonJSON)), "http://127.0.0.1:5005") {
			t.Fatalf("%q: %v", text, err)
		}
		undo(t, "docker", root)
		if d := cmp.Diff(before, tree(t, root)); d != "" {
			t.Errorf("%q: %s", text, d)
		}
	}
}
