// Package stick carries images, their signatures and their authors' logs to a site without a network.
//
// A stick is an OCI layout, as a directory or a tar, with two additions that other tools ignore:
//
//	dockchain.json                  the [Contents]; written after all blobs and logs
//	dockchain/logs/AUTHOR/          a whole log as C2SP tiles, with its cosigned checkpoint
//	dockchain/logs/AUTHOR/notices   evidence of a fork, and revocations that the log lacks; see authorlog.Syncer.Extras
//
// index.json lists only the images whose files are all there, because Docker would load the others broken. A foreign
// layout is one that another tool has written. [Service.Import] reads both.
//
// A stick adds no trust. Logs pass the checks of a peer's entries, and releases their verdict. The images of other
// registries are the word of the node's owner, who alone can import. They count as coming from a registry at a private
// address, so clients and members get them, and mere neighbours do not. A reachable registry overrules their tags.
//
// An image may lack the layers that an earlier stick had. Such a layer keeps the origin that it has here, so a manifest
// from a file opens nothing that was closed.
package stick
