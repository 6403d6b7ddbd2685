// Package browser tests the node's web page in Chromium, against real nodes.
//
//	go test -tags e2e ./testnet/browser
package browser
