// Package httpapi serves a node's JSON API, and checks who may use it. Package node/api defines the requests, results
// and errors, and describes the protocol.
//
// A [Mux] serves one network. Each of its methods takes the services of one group of routes, and registers handlers
// for them. Package api declares the routes. [Dispatch] chooses among the networks of a node.
package httpapi
