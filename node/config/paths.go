package config

import (
	"path/filepath"

	"github.com/dockchains/dockchain/node/author/authorkeys"
)

// DBDir returns the folder of the database.
func (c Config) DBDir() string { return filepath.Join(c.Home, "db") }

// AuthorDir returns the folder of the author's keys.
func (c Config) AuthorDir() authorkeys.Dir { return authorkeys.In(c.Home) }

// WitnessKeyFile returns the path of the key that cosigns other authors' logs.
func (c Config) WitnessKeyFile() string { return filepath.Join(c.Home, "witness.key") }

// PeerKeyFile returns the path of the libp2p identity.
func (c Config) PeerKeyFile() string { return filepath.Join(c.Home, "peer.key") }

// TokenFile returns the path of the token for TCP clients of the API.
func (c Config) TokenFile() string { return filepath.Join(c.Home, "api.token") }

// TrustFile returns the path of trust.toml.
func (c Config) TrustFile() string { return filepath.Join(c.Home, "trust.toml") }
