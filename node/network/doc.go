// Package network is a node's part in one network. A [Network] opens the stores of a data directory and a libp2p host,
// builds the services on them, and runs them. A node has one for each network that it takes part in. They share no
// store, so none can serve another's content.
//
// [Open] builds the parts from the bottom up, and passes each constructor exactly what its service uses. No service
// imports this package. [Network.Run] decides which goroutines start. A network binds no HTTP listener and does not
// know the node's other networks: it asks the [Process], and [Options] has what that chooses for it.
//
// Wiring belongs here, and the few calls that combine the stores with several services, such as the status and the
// backup. Start with [Open]. [Services] lists the services.
package network
