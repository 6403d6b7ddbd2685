// Package config defines the settings of a node, checks them, and derives what follows from them alone. The process
// and each of its networks read the same [Config]. Programs know it as node.Config.
//
// Only what needs no open store belongs here. Flags, variables and config.toml are in cmd/dockchain. Start with
// [Config].
package config
