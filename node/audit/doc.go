// Package audit holds the record of what happened on this machine: the journal of container and image events, its
// copies and timestamps, sealed documents, and news about local images.
//
// Start with journal, and then read watch, which fills it.
package audit
