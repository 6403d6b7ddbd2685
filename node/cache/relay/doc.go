// Package relay lets neighbours follow a download that a node without disk space passes through memory. A [Relay] has
// the bytes in its window, and finds earlier ones in the file that containerd is writing. A [Budget] limits the memory
// of all windows.
package relay
