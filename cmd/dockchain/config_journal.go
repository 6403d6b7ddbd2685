package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
)

// journalConfig is the table [journal] of the configuration file.
type journalConfig struct {
	Endpoints []journalEndpointConfig `toml:"endpoints"`
}

// journalEndpointConfig is one [[journal.endpoints]] table of the configuration file: a destination to which the node
// sends journal entries.
type journalEndpointConfig struct {
	Name      string              `toml:"name" example:"siem" about:"name under which its position in the journal is saved; required"`
	URL       string              `toml:"url" example:"https://siem.example/hook" about:"URL to post to; redirects are not followed; required"`
	Format    string              `toml:"format" value:"cloudevents" about:"cloudevents, or otlp for OpenTelemetry logs"`
	FromStart bool                `toml:"from_start" value:"false" about:"begin with the oldest entry, not with the next one"`
	TokenFile string              `toml:"token_file" example:"/srv/siem.token" about:"file with the bearer token to send"`
	Headers   map[string][]string `toml:"headers" example:"{ X-From = [\"dockchain\"] }" about:"headers to send"`
	CAFile    string              `toml:"ca_file" example:"/srv/ca.pem" about:"PEM file of CA certificates, instead of the system's"`
	Timeout   fileDuration        `toml:"timeout" value:"10s" about:"timeout for one request"`
	Backoff   fileDuration        `toml:"backoff" value:"1s" about:"pause after a failure, doubled each time up to 5m"`
	Threshold int                 `toml:"threshold" value:"10" about:"failures in a row before the pause starts to double"`
	Disabled  bool                `toml:"disabled" value:"false" about:"send nothing, but keep the position"`
}

// endpoints converts the configured endpoints for the node, reading their token and CA files.
func (c journalConfig) endpoints() ([]forward.Endpoint, error) {
	var out []forward.Endpoint
	var errs []error
	for _, e := range c.Endpoints {
		endpoint := forward.Endpoint{
			Name: e.Name, URL: e.URL, Format: e.Format, FromStart: e.FromStart, Disabled: e.Disabled, Headers: e.Headers,
			Timeout: e.Timeout.Duration, Backoff: e.Backoff.Duration, Threshold: e.Threshold,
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
		out = append(out, endpoint)
	}
	return out, errors.Join(errs...)
}

// journalEndpointsHelp returns the section of "dockchain help notifications" about [[journal.endpoints]].
func journalEndpointsHelp() string {
	return `The node can also send journal entries (dockchain run --watch-docker) as they are written, as
CloudEvents or OpenTelemetry logs, signed with your author's key (RFC 9421). An endpoint that is
down gets everything later; no entry is dropped.

` + configTableHelp("[[journal.endpoints]]", journalEndpointConfig{}) + `
`
}

// addJournalEndpoints adds a status row for each journal endpoint, with its delivery lag and last error.
func addJournalEndpoints(add func(name, value string), u *ui, s api.Status) {
	for _, e := range s.JournalEndpoints {
		text := e.Name + " is up to date"
		if e.Behind > 0 {
			text = fmt.Sprintf("%s is %d behind", e.Name, e.Behind)
		}
		if e.Oldest != nil && u.now().Sub(*e.Oldest) >= time.Minute {
			text += ", by " + u.age(*e.Oldest)
		}
		switch {
		case e.Disabled:
			text += "; it is disabled"
		case e.Error != "":
			text += ": " + oneLine(e.Error)
		}
		add("journal to", text)
	}
}
