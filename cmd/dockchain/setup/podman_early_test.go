package setup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The store is added to what is there, once, and undoing that leaves the file as it was.
func TestEarly(t *testing.T) {
	t.Parallel()
	const plain = "[storage]\ndriver = \"overlay\"\ngraphroot = \"/my images\"\n"
	for before, want := range map[string][]string{
		"":                                  {"/store"},
		plain:                               {"/store"},
		plain + "[storage.options] # mine":  {"/store"},
		plain + "[storage.options.overlay]": {"/store"},
		plain + "[storage.options]\nadditionalimagestores = [\n  \"/mine\",\n]\nsize = \"1G\"\n":  {"/mine", "/store"},
		strings.ReplaceAll(plain+"[storage.options]\nadditionalimagestores = []\n", "\n", "\r\n"): {"/store"},
	} {
		root := t.TempDir()
		if err := os.MkdirAll(filepath.Dir(storageConf(root)), 0o755); err != nil || before != "" && os.WriteFile(storageConf(root), []byte(before), 0o644) != nil {
			t.Fatal(err)
		}
		for range 2 {
			p, err := ForEarly(Early{Root: root, Store: "/store", Command: []string{"/100%/dockchain", "mounts"}})
			if err != nil || p.Apply() != nil {
				t.Fatalf("%q: %v", before, err)
			}
		}
		text, _ := os.ReadFile(storageConf(root))
		if doc, err := parseTOML(text); err != nil || !slices.Equal(stringList(lookup(doc, storesKey...)), want) || lookup(doc, "storage", "graphroot") == nil {
			t.Errorf("%q became %q: %v", before, text, err)
		}
		if unit, _ := os.ReadFile(UnitOf(root)); before != "" && !strings.Contains(string(unit), `ExecStart=/100%%/dockchain mounts --graphroot "/my images"`) {
			t.Errorf("the unit is %s", unit)
		}
		p, err := Undo(EarlyClient, root)
		if err != nil || p.Apply() != nil {
			t.Fatalf("undoing %q: %v", text, err)
		}
		after, err := os.ReadFile(storageConf(root))
		if string(after) != before || before == "" && err == nil || exists(root, "etc/systemd/system/"+MountsUnit) {
			t.Errorf("%q is %q after undoing, or the unit stays", before, after)
		}
	}
}

func TestEarlyNeedsOverlay(t *testing.T) {
	t.Parallel()
	if _, err := ForEarly(Early{Root: t.TempDir(), Storage: Storage{Driver: "btrfs"}}); !errors.Is(err, ErrOtherDriver) {
		t.Error(err)
	}
}

func TestEarlyMovesToDropInWithPodman6(t *testing.T) {
	t.Parallel()
	e := Early{Root: t.TempDir(), Store: "/store", Command: []string{"/dockchain", "mounts"}}
	for _, e.PodmanVersion = range []string{"5.8.0", "6.0.0"} {
		if p, err := ForEarly(e); err != nil || p.Apply() != nil {
			t.Fatal(err)
		}
	}
	if exists(storageConf(e.Root)) || !exists(storageDropIn(e.Root)) {
		t.Error("want only the drop-in")
	}
	if p, err := Undo(EarlyClient, e.Root); err != nil || p.Apply() != nil || exists(storageDropIn(e.Root)) {
		t.Errorf("the drop-in was not removed: %v", err)
	}
}

func TestEarlyUsesDropInIfPodman5ReadsIt(t *testing.T) {
	t.Parallel()
	e := Early{Root: t.TempDir(), Store: "/store", Command: []string{"/dockchain"}, PodmanVersion: "5.8.6", ReadsDropIns: true}
	if p, err := ForEarly(e); err != nil || p.Apply() != nil || exists(storageConf(e.Root)) || !exists(storageDropIn(e.Root)) {
		t.Errorf("want only the drop-in: %v", err)
	}
}

func TestNeedsNetwork(t *testing.T) {
	t.Parallel()
	const fstab = "a:/ / nfs rw\na:/h /home nfs4 rw\n/dev/b /data/ xfs _netdev\n#a:/ /var nfs rw\n/dev/c /var xfs rw\n"
	for path, want := range map[string]bool{"/home/a": true, "/data": true, "/data2": false, "/var/lib": false} {
		if got := needsNetwork(fstab, path); got != want {
			t.Errorf("%s: got %t", path, got)
		}
	}
}

// The setup adds xino=on to the mount options that are in effect, and undoing it restores them.
func TestEarlyMountOptions(t *testing.T) {
	t.Parallel()
	const driver, general, overlay = "[storage]\ndriver = 'overlay'\n", "[storage.options]\n", "[storage.options.overlay]\n"
	for before, want := range map[string]struct{ general, overlay, podman6 string }{
		driver: {"xino=on", "", "xino=on"},
		driver + general + "mountopt = 'nodev' # mine":                       {"nodev,xino=on", "", "nodev,xino=on"},
		driver + overlay + "mountopt = 'xino=off,nodev'\r\n":                 {"", "nodev,xino=on", "nodev,xino=on"},
		driver + overlay + "mountopt = 'xino=on,nodev'\n":                    {"", "xino=on,nodev", "xino=on,nodev"},
		overlay + "mountopt = 'nodev'\n":                                     {"xino=on", "nodev,xino=on", "nodev,xino=on"},
		driver + general + "mountopt = 'a'\n" + overlay + "mountopt = 'b'\n": {"a,xino=on", "b,xino=on", "b,xino=on"},
	} {
		e := Early{Root: t.TempDir(), Store: "/store", Command: []string{"/dockchain", "mounts"}}
		conf := storageConf(e.Root)
		if err := errors.Join(os.MkdirAll(filepath.Dir(conf), 0o755), os.WriteFile(conf, []byte(before), 0o644)); err != nil {
			t.Fatal(err)
		}
		setUp := func(version, path string) (got mountOptions) {
			e.PodmanVersion = version
			for range 2 {
				if p, err := ForEarly(e); err != nil || p.Apply() != nil {
					t.Fatalf("%q: %v", before, err)
				}
			}
			text, _ := os.ReadFile(path)
			doc, _ := parseTOML(text)
			got.update(doc)
			return got
		}
		if got := setUp("5.8.0", conf); got != (mountOptions{want.general, want.overlay}) {
			t.Errorf("%q: got %+v", before, got)
		}
		if got := setUp("6.0.0", storageDropIn(e.Root)); got.overlay != want.podman6 {
			t.Errorf("%q: podman 6 gets %+v", before, got)
		}
		if after, _ := os.ReadFile(conf); string(after) != before {
			t.Errorf("%q was restored as %q", before, after)
		}
	}
}
