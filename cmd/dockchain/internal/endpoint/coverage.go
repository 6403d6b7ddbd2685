package endpoint

import "slices"

// Coverage says for which registries a client asks a node.
type Coverage struct {
	// Mirrored and Direct are the registries that have settings of their own, with and without the node.
	Mirrored, Direct []string
	// Others is true if the client asks the node for all remaining registries.
	Others bool
	// IgnoredInsecure are the entries of Docker's insecure-registries that the setting for Others overrides.
	IgnoredInsecure []string
	// Setup is the command that sets the client up again with the same node, without --host.
	Setup string
}

// Includes reports whether the client asks the node for the registry.
func (c Coverage) Includes(registry string) bool {
	return slices.Contains(c.Mirrored, registry) || (c.Others && !slices.Contains(c.Direct, registry))
}
