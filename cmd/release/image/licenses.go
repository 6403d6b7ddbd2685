package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/dockchains/dockchain/cmd/release/internal/licenses"
)

// licenseEntries returns /licenses, with the project's licence and those of the modules that the programs for p link.
func licenseEntries(ctx context.Context, p v1.Platform) ([]entry, error) {
	root, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", modulePath).Output()
	if err != nil {
		return nil, fmt.Errorf("finding the source tree: %w", err)
	}
	own, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "LICENSE"))
	if err != nil {
		return nil, err
	}
	thirdParty, err := licenses.Collect(ctx, environ(p), programPackage, sidecarPackage)
	if err != nil {
		return nil, err
	}
	return []entry{
		{name: "licenses/", mode: 0o755},
		{name: "licenses/LICENSE", mode: 0o644, content: own},
		{name: "licenses/" + licenses.FileName, mode: 0o644, content: thirdParty},
	}, nil
}
