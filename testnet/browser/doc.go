// Package browser tests the node's web page in Chromium, against real nodes.
//
//	go test -tags e2e ./testnet/browser
//
// With -screenshots DIR, the tests save pictures of the views at 1280 and 390 pixels, light and dark. This command
// regenerates the README's picture, docs/page.png. Give it the version that dockchain version prints:
//
//	go test -tags e2e ./testnet/browser -run TestReadmeScreenshot -update -version VERSION
package browser
