// Package swarmdefs defines the values that package p2p/swarm takes and returns: jobs, events, limits and statistics.
// Services that use the swarm through an interface import this package, so that they link no BitTorrent client.
//
// Package swarm exports all of them under the same names, so their fields and methods are released API. Other names in
// these comments, such as Fetch and Config, are those of package swarm.
package swarmdefs
