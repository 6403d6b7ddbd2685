// Package browser has the tests that use the node's page as people do: in Chromium, against real nodes.
//
//	go test -tags e2e ./testnet/browser
package browser
