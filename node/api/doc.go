// Package api is the Go client of a node's JSON API, with its requests, results and errors. A [Client] controls a node,
// whether it runs in another process or was started with [github.com/dockchains/dockchain/node]. docs/go.md has examples.
//
// Every type and error that crosses the API is defined here, once, and the services import it. So this folder holds only
// what is light enough for every client. Each route is declared once, as a [Route], and its handler is in
// node/serve/httpapi. Start with [Client] and [Problems].
//
// The API is served on a unix socket (<home>/api.sock, mode 0600, no token needed) and on a loopback TCP address. Over
// TCP, all routes but /healthz, /readyz, /metrics and the other public ones need the token in
// <home>/api.token:
//
//	curl --unix-socket ~/.local/share/dockchain/api.sock 'http://localhost/api/v1/search?q=debian'
//	curl -H "Authorization: Bearer $(cat ~/.local/share/dockchain/api.token)" http://127.0.0.1:4780/api/v1/status
//
// docs/http-api.md lists all routes, and describes their JSON fields. Statistics use the field names of the
// docker registry event collector if the request has ?format=drec or accepts
// application/vnd.dockchain.stats.drec+json. Registries post their notifications to /events (package notify), with the
// token. No token is needed to read logs below /ledger/ (C2SP tlog-tiles, package tiles) or to request a cosignature
// below /witness/ (C2SP tlog-witness, package witness).
//
// A streaming response is application/x-ndjson: any number of progress lines, then one line with the result or the
// error. A slow reader gets only the newest progress line of each step and item:
//
//	{"progress":{"step":"fetch","item":"sha256:…","done":262144,"total":1048576,"rate":5242880,"peers":2}}
//	{"result":{"ref":"alice/app:1.0","digest":"sha256:…",…}}
//
// An error is {"error":{"code":C,"message":M}}, sent with a matching HTTP status or as the last line of a stream. A
// failed verification adds "ref" and "verdict". The client turns codes back into the sentinels of this package, so
// errors.Is and errors.As work across the wire.
//
// Requests are parsed strictly: a body is one JSON object of at most 1 MiB, declared as application/json, without
// unknown fields.
package api
