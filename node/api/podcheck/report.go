// Package podcheck is how the two containers of dockchain's pod find out whether containerd uses the node.
//
// containerd's files cannot show that, because their effect depends on its version and on when it was started. So the
// sidecar has containerd pull the check image, which only the node serves. It writes the outcome to the node's
// machine_dir as a report. The node passes the report on to the kubelet, its status, its site and its metrics.
package podcheck

import (
	"encoding/json"
	"os"
	"path/filepath"
)

// ReportFile is the name of the report in machine_dir.
const ReportFile = "report.json"

// Values of Problem.Kind.
const (
	Ignored   = "ignored"   // containerd did not ask the node for the check image
	Unchecked = "unchecked" // the pull of the check image failed for another reason
	Files     = "files"     // some of containerd's files cannot be read or changed
	Key       = "key"       // a hosts.toml has a key that the node does not know
	Login     = "login"     // containerd has a login that the node may not use
)

// A Problem is a reason why some or all of containerd's pulls do not go through the node.
type Problem struct {
	Kind string `json:"kind"` // "ignored", "unchecked", "files", "key" or "login"
	Text string `json:"text"`
	Fix  string `json:"fix"`
}

// A Report describes how a machine's containerd uses the node.
type Report struct {
	Machine string `json:"machine,omitempty"` // the machine's name
	// Ready is true if containerd has pulled through the node since its start, and strict mode, if it is on, holds.
	Ready    bool      `json:"ready"`
	Problems []Problem `json:"problems,omitempty"`
}

// ReadReport returns the report in dir, or nil if there is none.
func ReadReport(dir string) *Report {
	if dir == "" {
		return nil
	}
	var r Report
	text, err := os.ReadFile(filepath.Join(dir, ReportFile))
	if err != nil || json.Unmarshal(text, &r) != nil {
		return nil
	}
	return &r
}

// Findings are what containerd's files show without a pull.
type Findings struct {
	// Fix is what to do if containerd ignores the node.
	Fix string
	// Problems hold even if containerd pulls the check image.
	Problems []Problem
	// Logins are the logins in containerd's configuration, by host, as the "auths" of Docker's config.json.
	Logins map[string]map[string]string
}
