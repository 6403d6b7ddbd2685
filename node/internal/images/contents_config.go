package images

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// Run is how an image starts, and what its author says about that.
type Run struct {
	User       string            `json:"user,omitempty"` // empty: root
	Ports      []string          `json:"ports,omitempty"`
	Volumes    []string          `json:"volumes,omitempty"`
	Entrypoint []string          `json:"entrypoint,omitempty"`
	Command    []string          `json:"command,omitempty"` // after the entrypoint
	Directory  string            `json:"directory,omitempty"`
	Env        []string          `json:"env,omitempty"`
	Labels     map[string]string `json:"labels,omitempty"`
	Created    *time.Time        `json:"created,omitempty"`
}

// configSummary is what a config tells.
type configSummary struct {
	Run
	platform string
	steps    []string // those that made layers
}

// readConfig reads the config of an image. An artifact has another document in that place,
// which tells nothing.
func readConfig(b []byte) (d configSummary) {
	var c ocispec.Image
	if json.Unmarshal(b, &c) != nil {
		return configSummary{}
	}
	if c.OS != "" {
		d.platform = image.FormatPlatform(c.Platform)
	}
	d.Run = Run{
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

// stepOf writes a step as its Dockerfile had it, where the builder changed that.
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
