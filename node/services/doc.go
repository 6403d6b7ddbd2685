// Package services constructs the services of a node and connects them. It contains no logic of its own.
//
// [New] builds the layers from the bottom up, and passes each constructor exactly what its service uses. No service
// imports this package. [Services.Run] starts every long-running goroutine of a node.
//
// Only construction belongs here. Start with [Services], which lists them all.
package services
