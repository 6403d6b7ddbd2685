package main

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/early/mountpaths"
)

// checkPodmanEarly warns if podman is among the clients that start images early, and its setup must be repeated.
func checkPodmanEarly(ctx context.Context, clients []string) (lines []doctor.Line) {
	if !slices.Contains(clients, "podman") {
		return nil
	}
	warn := func(text, cause string) {
		const fix = "sudo dockchain setup podman --early"
		lines = append(lines, doctor.Line{Check: "early", State: doctor.Warn, Text: text, Cause: cause, Mend: fix})
	}
	o := setupOptions{Options: setup.Options{Root: systemRoot}}
	if store, _ := o.queryPodman(ctx); store.lacksXino() { // empty on error
		warn("podman lacks the mount option "+mountpaths.Xino, "the files of its containers lie on several devices")
	}
	if o.breaksRootlessPodman(ctx) {
		warn("rootless podman and buildah cannot read the image store in /etc/containers/storage.conf",
			"this podman applies that file to all users")
	}
	return lines
}
