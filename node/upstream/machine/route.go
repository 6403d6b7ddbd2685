package machine

// A Route summarizes how the node reaches a registry.
type Route struct {
	HasMirrors     bool // "dockchain setup" has passed on mirrors or aliases; this does not depend on DNS
	HasFreeMirror  bool // a mirror of any kind has announced no pull limit
	VerifiesServer bool // all other endpoints must present a valid certificate
	IsAlias        bool // the clients never reach a registry of this name
	IsReplaced     bool // the node's own settings name another server for the registry
}
