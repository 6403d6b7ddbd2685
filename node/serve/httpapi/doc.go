// Package httpapi serves a node's JSON API, and checks who may use it. Package node/api defines the requests, results
// and errors, and describes the protocol.
//
// [Handler] has the routes. They call the services in [Backend] and [Options].
package httpapi
