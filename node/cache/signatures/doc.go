// Package signatures finds and caches the signatures that cosign and similar tools attach to images. A [Finder] asks an
// image's registry, and in an outage the neighbours. [Released] finds those that came with a release. Neither decides
// whether a signature counts; package trustpolicy does.
//
// A Finder also saves the responses of its last search, so that a pin can serve them to cosign without another request.
//
// If a registry hangs, each search would wait for the same timeout. So after one timeout, a Finder does not ask that
// registry for signatures for a minute.
package signatures
