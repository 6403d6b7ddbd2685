// Package browser has the tests that use the node's page as people do: in Chromium, against real nodes. The
// library that drives the browser takes long to compile, so they need a tag:
//
//	go test -tags full ./testnet/browser
package browser
