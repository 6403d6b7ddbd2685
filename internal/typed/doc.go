// Package typed leniently parses and normalizes user input: pasted values with stray spaces and quotes, sizes,
// durations, addresses, and text files in UTF-8 or UTF-16. ("Typed" refers to the keyboard, not to Go types.) Its
// results are suitable for strict parsers. Ambiguous input yields an error that explains the alternatives.
package typed
