package fetch

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// configSummary holds the fields of an image config that are shown to users.
type configSummary struct {
	api.ContentsRun
	platform string
	steps    []string // the build steps that created layers
}

// readConfig summarizes an image config. The summary is empty if b is something else, such as an artifact's config.
func readConfig(b []byte) (d configSummary) {
	var c ocispec.Image
	if json.Unmarshal(b, &c) != nil {
		return configSummary{}
	}
	if c.OS != "" {
		d.platform = image.FormatPlatform(c.Platform)
	}
	d.ContentsRun = api.ContentsRun{
		User: c.Config.User, Entrypoint: c.Config.Entrypoint, Command: c.Config.Cmd, Directory: c.Config.WorkingDir,
		Env: c.Config.Env, Labels: c.Config.Labels, Created: c.Created,
		Ports: slices.Sorted(maps.Keys(c.Config.ExposedPorts)), Volumes: slices.Sorted(maps.Keys(c.Config.Volumes)),
	}
	for _, h := range c.History {
		if !h.EmptyLayer {
			d.steps = append(d.steps, stepOf(h))
		}
	}
	return d
}

// stepOf formats a history entry as its Dockerfile instruction, without the text that builders add.
func stepOf(h ocispec.History) string {
	s := strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(h.CreatedBy), "# buildkit"))
	const shell, instruction = "/bin/sh -c ", "#(nop) "
	if rest, ok := strings.CutPrefix(s, shell); ok {
		if said, ok := strings.CutPrefix(rest, instruction); ok {
			return strings.TrimSpace(said)
		}
		return "RUN " + rest
	}
	if rest, ok := strings.CutPrefix(s, "RUN "+shell); ok {
		return "RUN " + rest
	}
	if s == "" {
		return h.Comment
	}
	return s
}
