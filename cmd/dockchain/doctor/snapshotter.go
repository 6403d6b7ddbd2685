package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os/exec"
)

// checkSnapshotter runs a test container in each client that uses the snapshotter. It does not need the node.
func checkSnapshotter(ctx context.Context, p *Patient) (lines []Line) {
	for _, client := range p.EarlyClients {
		if client != "podman" && p.RunContainer != nil {
			lines = append(lines, probeResult(client, p.RunContainer(ctx, client))...)
		}
		if client != "podman" && p.HasDiffer != nil {
			lines = append(lines, differLines(p, client)...)
		}
	}
	return lines
}

func differLines(p *Patient, client string) []Line {
	if has, err := p.HasDiffer(client); has || err != nil { // perhaps only root can read the files
		return nil
	}
	return warn("early", client+" unpacks layers, which is slower than mounting them",
		"containerd's configuration does not select the differ dockchain-diff",
		"with containerd 2.0 or later, repeat sudo dockchain setup "+client+" --early")
}

func probeResult(client string, err error) []Line {
	untested := "the snapshotter was not tested with " + client
	switch {
	case err == nil:
		return ok("early", client+" ran a test container through the snapshotter")
	case errors.Is(err, fs.ErrPermission):
		return warn("early", untested, err.Error(), "sudo dockchain doctor")
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, errors.ErrUnsupported):
		return warn("early", untested, err.Error(), "start a container yourself")
	}
	command := "sudo dockchain setup " + client + " --early"
	return fail("early", client+" cannot run a container through the snapshotter", err.Error(),
		"read journalctl -u dockchain-mounts, then repeat "+command+", or add --undo to go back")
}
