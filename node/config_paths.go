package node

import (
	"path/filepath"

	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// These methods return paths in the data directory. Package blobs manages blobs/ and staging/.
func (c Config) dbDir() string             { return filepath.Join(c.Home, "db") }
func (c Config) indexDir() string          { return filepath.Join(c.Home, "index") }
func (c Config) chunksDir() string         { return filepath.Join(c.Home, "chunks") }
func (c Config) authorDir() authorkeys.Dir { return authorkeys.In(c.Home) }
func (c Config) witnessKey() string        { return filepath.Join(c.Home, "witness.key") }
func (c Config) trustFile() string         { return filepath.Join(c.Home, "trust.toml") }
func (c Config) peerKey() string           { return filepath.Join(c.Home, "peer.key") }
func (c Config) linksFile() string         { return filepath.Join(c.Home, "links.json") }
func (c Config) dhtNodes() string          { return filepath.Join(c.Home, "mainline.nodes") }
func (c Config) tokenPath() string         { return filepath.Join(c.Home, "api.token") }
func (c Config) socketPath() string        { return datadir.SocketPath(c.Home) }
