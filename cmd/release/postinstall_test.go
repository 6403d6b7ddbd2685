package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// An upgrade restarts a running node only if the new program can read its files.
func TestUpgradeChecksFilesFirst(t *testing.T) {
	t.Parallel()
	script, err := os.ReadFile("files/postinstall.sh")
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name, isActive, isValid string
		wantRestart             bool
	}{
		{"valid files", "true", "true", true},
		{"invalid files", "true", "false", false},
		{"no running node", "false", "false", true},
	} {
		// Shell functions stand for all programs, and PATH is empty, so the script cannot change this machine.
		fakes := `getent() { :; }
dockchain() { echo "dockchain $*"; ` + tt.isValid + `; }
systemctl() { echo "systemctl $*"; [ "$2" != is-active ] || ` + tt.isActive + `; }
`
		dir := t.TempDir()
		paths := strings.NewReplacer("/usr/bin/dockchain", "dockchain", "/run/systemd/system", dir)
		text := paths.Replace(string(script))
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", fakes+text, "postinst", "configure", "1.0.0")
		cmd.Env = []string{"PATH=" + filepath.Join(dir, "none")}
		out, err := cmd.CombinedOutput()
		restarted := strings.Contains(string(out), "\nsystemctl restart ")
		warned := strings.Contains(string(out), "the old version keeps running")
		if err != nil || restarted != tt.wantRestart || warned == tt.wantRestart {
			t.Errorf("%s: restarted = %t, want %t; error: %v\n%s", tt.name, restarted, tt.wantRestart, err, out)
		}
	}
}
