// Package diskspace tells how much room a file system has.
package diskspace

// Space is that of one file system.
type Space struct {
	Free, Size uint64 // bytes; Free is what ordinary users can still write
	Files      uint64 // how many more fit
}
