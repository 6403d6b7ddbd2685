package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/serve/notify"
)

// notificationsConfig is the table [notifications] of the configuration file.
type notificationsConfig struct {
	IDs          int               `toml:"ids" value:"1000000" about:"event ids remembered, to detect duplicates"`
	IDAge        fileDuration      `toml:"id_age" value:"720h" about:"how long event ids are remembered"`
	Repositories int               `toml:"repositories" value:"100000" about:"repositories with statistics"`
	Days         int               `toml:"days" value:"730" about:"days tracked per repository"`
	Tags         int               `toml:"tags" value:"1000" about:"tags tracked per repository"`
	Actors       int               `toml:"actors" value:"1000" about:"actors tracked per repository"`
	Clients      int               `toml:"clients" value:"10000" about:"clients tracked, to group their requests into pulls"`
	Quarantine   int               `toml:"quarantine" value:"1000" about:"unrecognized events to keep"`
	Outbox       int               `toml:"outbox" value:"100000" about:"queued events per endpoint; the oldest are dropped"`
	DeadLetters  int               `toml:"dead_letters" value:"1000" about:"undeliverable events to keep per endpoint"`
	Endpoints    []endpointsConfig `toml:"endpoints"`
}

// endpointsConfig is one [[notifications.endpoints]] table of the configuration file: a webhook to which the node
// sends events.
type endpointsConfig struct {
	Name              string              `toml:"name" example:"ci" about:"name of the endpoint's queue; required"`
	URL               string              `toml:"url" example:"https://ci.example/hook" about:"URL to post to; redirects are not followed; required"`
	TokenFile         string              `toml:"token_file" example:"/srv/ci.token" about:"file with the bearer token to send"`
	Headers           map[string][]string `toml:"headers" example:"{ X-From = [\"dockchain\"] }" about:"headers to send"`
	CAFile            string              `toml:"ca_file" example:"/srv/ca.pem" about:"PEM file of CA certificates, instead of the system's"`
	Version           string              `toml:"version" value:"v2" about:"content type: v2, or v1 for old receivers"`
	Timeout           fileDuration        `toml:"timeout" value:"5s" about:"timeout for one request"`
	Backoff           fileDuration        `toml:"backoff" value:"1s" about:"pause after a failure, doubled each time up to 5m"`
	Threshold         int                 `toml:"threshold" value:"10" about:"failures in a row before the pause starts to double"`
	Attempts          int                 `toml:"attempts" value:"100" about:"rejections of an event before delivery stops"`
	MaxAge            fileDuration        `toml:"max_age" value:"168h" about:"age of an event at which delivery stops"`
	IncludeReferences bool                `toml:"include_references" value:"false" about:"include the layers of a manifest"`
	Disabled          bool                `toml:"disabled" value:"false" about:"send nothing, but keep events queued"`
	Ignore            struct {
		MediaTypes []string `toml:"media_types"`
		Actions    []string `toml:"actions"`
	} `toml:"ignore" example:"{ actions = [\"pull\"] }" about:"events to skip, by actions and media_types"`
}

// config converts the table to a notify.Config, reading the endpoints' token and CA files.
func (c notificationsConfig) config() (notify.Config, error) {
	out := notify.Config{
		IDs: c.IDs, IDAge: c.IDAge.Duration, Repositories: c.Repositories, Days: c.Days, Tags: c.Tags, Actors: c.Actors,
		Windows: c.Clients, Quarantine: c.Quarantine, Outbox: c.Outbox, DeadLetters: c.DeadLetters,
	}
	var errs []error
	for _, e := range c.Endpoints {
		endpoint := notify.Endpoint{
			Name: e.Name, URL: e.URL, Disabled: e.Disabled, Headers: e.Headers, Version: e.Version,
			Timeout: e.Timeout.Duration, Threshold: e.Threshold, Backoff: e.Backoff.Duration,
			Attempts: e.Attempts, MaxAge: e.MaxAge.Duration, References: e.IncludeReferences,
			IgnoredMediaTypes: e.Ignore.MediaTypes, IgnoredActions: e.Ignore.Actions,
		}
		var err error
		if e.TokenFile != "" {
			endpoint.Token, err = typed.ReadToken(e.TokenFile)
			errs = append(errs, endpointError(e.Name, err))
		}
		if e.CAFile != "" {
			endpoint.CA, err = typed.ReadPEM(e.CAFile)
			errs = append(errs, endpointError(e.Name, err))
		}
		out.Endpoints = append(out.Endpoints, endpoint)
	}
	return out, errors.Join(errs...)
}

func endpointError(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("endpoint %q: %w", name, err)
}

func newNotificationsTopic() *cobra.Command {
	return &cobra.Command{
		Use:   "notifications",
		Short: "Notifications from registries, and to your own services",
		Long: `Registries that are based on distribution (Docker's registry and others) can send notifications
about their repositories. Send them to this node, and dockchain stats counts them together with
events of the node's own registry:

  # of the registry, /etc/docker/registry/config.yml
  notifications:
    endpoints:
      - name: dockchain
        url: https://node.example:4782/events
        headers:
          Authorization: [Bearer TOKEN]

  dockchain run --events 0.0.0.0:4782 --events-cert node.crt --events-key node.key \
    --events-token-file token

Harbor, Quay, Docker Hub, GitHub (registry_package), Gitea, Azure Container Registry and Amazon
ECR send webhooks to the same address. If a registry cannot send a header, put the token into the
URL: https://any:TOKEN@node.example:4782/events. Notifications that cannot be counted are rejected
with the reason; dockchain events odd lists them.

Without a certificate, --events listens only on loopback. Without a token file, TOKEN is the API's
token, in the file api.token of the data directory. With that token, you can also send
notifications to the API itself, at http://127.0.0.1:4780/events.

The node can also notify other services about events of its own registry, if you name them in the
configuration file. Only name and url are required:

` + configTableHelp("[[notifications.endpoints]]", endpointsConfig{}) + `
Events wait on the disk until an endpoint has them, and are sent in order, at least
once: an event that comes twice has the same id. These limits apply:

` + configTableHelp("[notifications]", notificationsConfig{}) + `
` + journalEndpointsHelp() + newsEndpointsHelp() + `/metrics counts received and queued events: dockchain_events_total,
dockchain_notifications_* and dockchain_journal_endpoint_*.`,
	}
}
