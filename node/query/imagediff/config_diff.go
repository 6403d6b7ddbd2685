package imagediff

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// config is an OCI image config, including Docker's extensions.
type config struct {
	ocispec.Platform
	Created time.Time
	Config  struct {
		User, WorkingDir, StopSignal         string
		Env, Entrypoint, Cmd, Shell, OnBuild []string
		ExposedPorts, Volumes                map[string]struct{}
		Labels                               map[string]string
		Healthcheck                          struct {
			Test                                          []string `json:",omitempty"`
			Interval, Timeout, StartPeriod, StartInterval int64    `json:",omitempty"`
			Retries                                       int      `json:",omitempty"`
		}
	}
	RootFS struct {
		DiffIDs []digest.Digest `json:"diff_ids"`
	}
	History []struct {
		CreatedBy string `json:"created_by"`
	}
}

// manifest is the manifest of one platform, together with its image config.
type manifest struct {
	*image.Document
	config config
}

func (img openImage) manifest(ctx context.Context, d image.Descriptor) (m manifest, err error) {
	if m.Document, err = img.document(ctx, d); err != nil {
		return m, err
	}
	if m.Config == nil || slices.ContainsFunc(m.Layers, func(l image.Descriptor) bool { return !image.IsLayer(l.MediaType) }) {
		return m, fmt.Errorf("%w: %s is an artifact or is encrypted, and has no files to compare", api.ErrBadRequest, d.Digest)
	}
	b, err := img.readVerified(ctx, *m.Config)
	if err != nil {
		return m, err
	}
	if err := json.Unmarshal(b, &m.config); err != nil {
		return m, fmt.Errorf("%w: the config of %s: %w", api.ErrBadRequest, d.Digest, err)
	}
	return m, nil
}

// defaultPath is the PATH that container engines use if the image sets none.
const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// runtimeSettings returns the config values that affect how a container starts, by name.
func (c config) runtimeSettings() map[string]any {
	r := c.Config
	all := map[string]any{
		"Platform": trimDefaultVariant(image.FormatPlatform(c.Platform)), "User": r.User, "Entrypoint": r.Entrypoint, "Cmd": r.Cmd, "WorkingDir": r.WorkingDir,
		"ExposedPorts": slices.Sorted(maps.Keys(r.ExposedPorts)), "Volumes": slices.Sorted(maps.Keys(r.Volumes)),
		"Healthcheck": r.Healthcheck, "StopSignal": r.StopSignal, "Shell": r.Shell, "OnBuild": r.OnBuild, "Env PATH": "PATH=" + defaultPath,
	}
	if r.WorkingDir == "/" {
		delete(all, "WorkingDir")
	}
	variables := map[string][]string{} // keep duplicates, because programs disagree on which one wins
	for _, v := range r.Env {
		name, _, _ := strings.Cut(v, "=")
		variables[name] = append(variables[name], v)
	}
	for name, values := range variables {
		if all["Env "+name] = values; len(values) == 1 {
			all["Env "+name] = values[0]
		}
	}
	return all
}

// metadata returns the config values that do not affect behaviour: creation time, history and labels.
func (c config) metadata() map[string]any {
	all := map[string]any{}
	if !c.Created.IsZero() {
		all["Created"] = c.Created.UTC().Format(time.RFC3339)
	}
	if len(c.History) > 0 {
		all["History"] = fmt.Sprintf("%d steps, %.8s", len(c.History), digest.FromString(fmt.Sprint(c.History)).Encoded())
	}
	for name, value := range c.Config.Labels {
		all["Label "+name] = value
	}
	return all
}

func diffSettings(a, b map[string]any) (all []api.Setting) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if was, is := toJSON(a[name]), toJSON(b[name]); was != is {
			all = append(all, api.Setting{Name: name, Was: was, Is: is})
		}
	}
	return all
}

func toJSON(v any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // strings, numbers and lists always encode
	if text := strings.TrimSpace(b.String()); !slices.Contains([]string{"null", `""`, "[]", "{}"}, text) {
		return text
	}
	return ""
}
