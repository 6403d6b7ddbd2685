package config

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/serve/httpapi"
)

// CheckFiles parses the certificates, user lists, secrets and witness policy that c names, and returns all problems as
// one error. It does not open the data directory, so you can call it while a node runs there.
func (c Config) CheckFiles() error {
	_, policyErr := c.WitnessRule()
	if policyErr != nil {
		policyErr = fmt.Errorf("witness-policy: %w", policyErr)
	}
	_, timestampErr := authorlog.OpenDateTrust(c.Dates.Roots, c.Dates.Headers)
	if !c.Site.HasMembers() {
		c.Site.SecretFile = "" // the node ignores it
	}
	return errors.Join(
		policyErr,
		timestampErr,
		checkKeyPair("registry-cert", c.RegistryCert, c.RegistryKey),
		checkKeyPair("api-cert", c.APICert, c.APIKey),
		checkKeyPair("events-cert", c.EventsCert, c.EventsKey),
		checkKeyPair("guests-cert", c.Guests.Cert, c.Guests.Key),
		checkFile("registry-htpasswd", c.RegistryHtpasswd, httpapi.LoadUsers),
		checkFile("registry-readers", c.RegistryReaders, httpapi.LoadUsers),
		checkFile("guests-htpasswd", c.Guests.Htpasswd, httpapi.LoadUsers),
		checkFile("events-token-file", c.EventsTokenFile, typed.ReadToken),
		checkFile("site-secret", c.Site.SecretFile, site.ReadSecret),
	)
}

// checkFile loads path unless it is empty. The error names the setting.
func checkFile[T any](setting, path string, load func(path string) (T, error)) error {
	if path == "" {
		return nil
	}
	if _, err := load(path); err != nil {
		return fmt.Errorf("%s: %w", setting, err)
	}
	return nil
}

func checkKeyPair(setting, certFile, keyFile string) error {
	return checkFile(setting, certFile, func(string) (*httpapi.Certificate, error) {
		return httpapi.NewCertificate(certFile, keyFile, slog.New(slog.DiscardHandler))
	})
}
