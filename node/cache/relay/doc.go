// Package relay lets neighbours follow a download that a node without disk space passes through memory. A [Relay] has
// the bytes in its window, and finds earlier ones in the file that containerd is writing. A [Budget] limits the memory
// of all windows.
//
// Many parallel pulls could exhaust the memory. So once the windows take 128 MiB, each further layer gets only 1 MiB.
package relay
