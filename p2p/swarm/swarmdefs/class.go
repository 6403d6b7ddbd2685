package swarmdefs

import "slices"

// A Class is a category of peers with its own rate limits.
type Class uint8

// The classes of peers.
const (
	// LAN is any peer on a directly attached private network.
	LAN Class = iota
	// Node is a dockchain node outside the LAN.
	Node
	// Client is a standard BitTorrent client outside the LAN.
	Client
	// Relay is a dockchain node reached through a relay.
	Relay
	// NumClasses is the number of peer classes, for sizing arrays that a Class indexes.
	NumClasses
)

var classNames = [NumClasses]string{"lan", "node", "client", "relay"}

// String names a class as configuration, commands and metrics do.
func (c Class) String() string {
	if c < NumClasses {
		return classNames[c]
	}
	return "unknown"
}

// Classes returns all classes in order.
func Classes() []Class { return []Class{LAN, Node, Client, Relay} }

// ClassNamed finds a class by its name.
func ClassNamed(name string) (Class, bool) {
	i := slices.Index(classNames[:], name)
	return Class(max(i, 0)), i >= 0
}
