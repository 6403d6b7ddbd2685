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
