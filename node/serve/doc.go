// Package serve holds the node's interfaces to its clients: the HTTP API, the registry, the web page, guests,
// notifications and metrics. Listeners and handlers belong here, and so do requests with steps in several services
// (package actions).
//
// Start with registry for pulls and pushes, and with httpapi for commands.
package serve
