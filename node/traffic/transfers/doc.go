// Package transfers coordinates downloads that several clients share. It allows one download per digest at a time,
// lets clients read blobs as they arrive, and keeps the lists of fetches and pulls that users see.
//
// [Savings] counts, per registry and day, what clients pulled, where the bytes came from, and how much upstream
// traffic was avoided.
//
// Bytes are counted as they are received and as they are served. Served bytes count as saved only once they exceed the
// bytes received from the registry. A client that reconnects and resumes therefore saves nothing, and n clients that
// stream one download save n-1 copies.
package transfers
