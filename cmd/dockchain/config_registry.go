package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node"
)

// registryConfig is the table [door] of the configuration file: resource limits for clients of the local registry.
type registryConfig struct {
	Uploads       int          `toml:"uploads" value:"1024" about:"maximum concurrent blob uploads"`
	UploadBytes   int64        `toml:"upload_bytes" value:"274877906944" about:"maximum total bytes of unfinished uploads"`
	UploadIdle    fileDuration `toml:"upload_idle" value:"24h" about:"idle time after which an upload is discarded"`
	Requests      int          `toml:"requests" value:"1024" about:"maximum concurrent requests; more get status 429"`
	ManifestBytes int64        `toml:"manifest_bytes" value:"67108864" about:"bytes of manifests held in memory at once"`
	Page          int          `toml:"page" value:"1000" about:"maximum list entries per response"`
	Stall         fileDuration `toml:"stall" value:"1m" about:"idle timeout for a client during a transfer"`
	Patience      fileDuration `toml:"patience" value:"30s" about:"longest time without progress before a pull gives up"`
}

// upstreamConfig is the table [upstream] of the configuration file: settings for pulling from upstream registries.
type upstreamConfig struct {
	Insecure       []string          `toml:"insecure" value:"[]" about:"registries without valid TLS, besides loopback, such as \"hub.example:5000\""`
	Instead        map[string]string `toml:"instead" value:"{}" about:"mirrors to use instead, such as { \"docker.io\" = \"hub.example/proxy\" }"`
	MachineDir     string            `toml:"machine_dir" example:"/run/machine" about:"in a pod: folder with the machine's resolv.conf, ca.crt and certs.d"`
	Login          *bool             `toml:"login" value:"true" about:"use the credentials of docker login or podman login"`
	PerHost        int               `toml:"per_host" value:"32" about:"maximum download connections per registry"`
	Transfers      int               `toml:"transfers" value:"64" about:"maximum download connections in total"`
	BytesPerSecond int64             `toml:"bytes_per_second" value:"0" about:"total download rate limit; 0 for none"`
	Stall          fileDuration      `toml:"stall" value:"30s" about:"idle timeout for a registry; if unset, the first byte may take 5m"`
	Fresh          fileDuration      `toml:"fresh" value:"0s" about:"how long a tag lookup is cached; 0 checks on every pull"`
	SwarmBudget    fileDuration      `toml:"swarm_budget" value:"200ms" about:"head start of peers for a layer, before the registry is asked too"`
	SwarmPatience  fileDuration      `toml:"swarm_patience" value:"5s" about:"time without data from peers, before the registry is asked too"`

	PrivateHosts map[string][]string `toml:"private_hosts" value:"{}" about:"private storage and token servers, such as { \"hub.example\" = [\"s3.example\"] }"`
}

// applyRegistry copies the [door] and [upstream] settings into n. Omitted keys keep their defaults.
func (c fileConfig) applyRegistry(n *node.Config) error {
	d, u := c.Door, c.Upstream
	var errs []error
	for key, v := range map[string]int64{
		"door: uploads": int64(d.Uploads), "door: upload_bytes": d.UploadBytes, "door: upload_idle": int64(d.UploadIdle.Duration),
		"door: requests": int64(d.Requests), "door: manifest_bytes": d.ManifestBytes, "door: page": int64(d.Page),
		"door: stall": int64(d.Stall.Duration), "door: patience": int64(d.Patience.Duration),
		"upstream: per_host": int64(u.PerHost), "upstream: transfers": int64(u.Transfers), "upstream: bytes_per_second": u.BytesPerSecond,
		"upstream: stall": int64(u.Stall.Duration), "upstream: swarm_budget": int64(u.SwarmBudget.Duration),
		"upstream: swarm_patience": int64(u.SwarmPatience.Duration),
	} {
		if v < 0 {
			errs = append(errs, fmt.Errorf("%s: %d is below 0", key, v))
		}
	}
	n.Door.Uploads.Sessions, n.Door.Uploads.Bytes, n.Door.Uploads.Idle = d.Uploads, d.UploadBytes, d.UploadIdle.Duration
	n.Door.Requests, n.Door.Manifests, n.Door.Page, n.Door.Stall = d.Requests, d.ManifestBytes, d.Page, d.Stall.Duration
	n.Pull.Patience, n.Pull.Fresh = d.Patience.Duration, u.Fresh.Duration
	n.Pull.SwarmBudget, n.Pull.SwarmPatience = u.SwarmBudget.Duration, u.SwarmPatience.Duration
	n.Upstream.Insecure, n.Upstream.Instead, n.Upstream.PrivateHosts = u.Insecure, u.Instead, u.PrivateHosts
	n.Upstream.MachineDir = u.MachineDir
	n.Upstream.PerHost, n.Upstream.InAll = u.PerHost, u.Transfers
	n.Upstream.BytesPerSecond, n.Upstream.Stall = u.BytesPerSecond, u.Stall.Duration
	if u.Login != nil {
		n.UpstreamLogin = *u.Login
	}
	return errors.Join(errs...)
}

func newRegistryTopic() *cobra.Command {
	return &cobra.Command{
		Use:   "registry",
		Short: "Image names at localhost:5000, and the registry's limits",
		Long: `The first part of a name at the local registry decides whose image it is:

  localhost:5000/me/app:1.0           yours: the image you pushed, else your release
  localhost:5000/alice/app:1.0        another author's, by short name (dockchain alias)
  localhost:5000/bafkrei…/app:1.0     another author's, by id; pull only
  localhost:5000/quay.io/org/app:1.0  an image of that registry; pull only
  localhost:5000/app:1.0              a plain repository on this machine

Pushed images stay on this machine until you publish them. Images of authors and of other
registries are fetched on demand. Layers come from peers if any have them, and the rest from the
registry, only once for all clients. Clients receive a layer while it arrives. dockchain pulls
shows where the bytes came from.

You can change the limits in the configuration file. These are the defaults:

` + configTableHelp("[door]", registryConfig{}) + "\n" + configTableHelp("[upstream]", upstreamConfig{}),
	}
}
