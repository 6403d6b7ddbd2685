// Package typed reads what people type and save: words with pasted spaces and quotes,
// sizes, times, addresses, paths, and text files as editors leave them. What it gives is
// what strict readers want; what can be meant in two ways is an error that says so.
package typed
