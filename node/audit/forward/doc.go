// Package forward delivers this machine's journal entries to configured HTTP endpoints, in order
// and at least once.
//
// The journal itself is the queue. Each endpoint has a saved cursor, which advances when a batch
// gets a 2xx response. A slow or unreachable endpoint therefore blocks nothing and uses no memory,
// and is retried indefinitely. Entries that are pruned before delivery are reported as a gap.
//
// # CloudEvents
//
// A batch (CloudEvents 1.0, JSON batch format) has up to 256 entries:
//
//	POST /hook HTTP/1.1
//	Content-Type: application/cloudevents-batch+json
//	Content-Digest: sha-256=:X48E9qOokqqrvdts8nOJRJN3OWDUoyWxBf7kbu9DBPE=:
//	Signature-Input: dockchain=("@method" "@target-uri" "content-type" "content-digest");created=1797865200;keyid="9f…";alg="ed25519"
//	Signature: dockchain=:…:
//
//	[{"specversion":"1.0","id":"5577006791947779410/41","source":"public/l/bafkrei…/journal",
//	  "type":"com.github.dockchains.container.die","subject":"web","time":"2026-12-21T14:00:00.000000001Z",
//	  "datacontenttype":"application/json","data":{"at":…,"kind":"container","action":"die",…}}]
//
// The id consists of the journal and entry numbers, so receivers can deduplicate by it. The id of a
// gap has the first and last missing numbers: 5577006791947779410/12-40. data is an event of
// package runs.
//
// If the journal was truncated, entry numbers repeat, so later ids end in /2. The attribute host names the machine, and
// type ends in the kind and action. The type com.github.dockchains.watch.gap means that events are missing, and
// data.why says why.
//
// After a 415, events are sent singly, as application/cloudevents+json. A configured Content-Type header replaces the
// usual one.
//
// # OpenTelemetry
//
// The same entries as log records: an ExportLogsServiceRequest of OTLP 1.x in its JSON encoding,
// https://opentelemetry.io/docs/specs/otlp/#otlphttp. log.record.uid is the id.
//
// /v1/logs is added to a URL that lacks it. severityNumber is 17 for an exit that counts against the image, 13 for gaps
// and unknown exits, and otherwise 9. If a collector drops part of a batch, that is only logged: the protocol forbids a
// retry.
//
// # Signatures
//
// Requests are signed with the key of the node's author: HTTP Message Signatures (RFC 9421) over
// method, target and Content-Digest (RFC 9530). The keyid is the key's fingerprint, as dockchain
// author show prints it.
package forward
