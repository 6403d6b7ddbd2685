//go:build e2e

package network

import (
	"strings"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// uploadImage copies the built image to the lab's registry with the command of docs/clusters.md. testnet/e2e/chart
// types that page's helm and kubectl commands.
func (u *containerUser) uploadImage(l *siteLab) {
	u.t.Helper()
	upload := fixture.PageCommands(u.t, testenv.ModulePath("docs/clusters.md"))["Clusters"][1]
	u.typed(strings.NewReplacer(
		"registry.example", l.host,
		"skopeo copy", "skopeo --insecure-policy copy --dest-tls-verify=false",
	).Replace(upload))
	tool.New(u.t, "skopeo").Must("inspect", "--tls-verify=false", "docker://"+l.gate.To+"/dockchain:1")
}
