// Package leakcheck keeps the layers of private networks from being published in an open one. Each private network
// lists its layers in a file next to its data directory ([Track]), and the open network compares new releases with
// those lists ([Checker]).
package leakcheck
