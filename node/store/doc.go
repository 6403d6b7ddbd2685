// Package store is the node's Badger v4 database of ledgers, aliases, torrents, images, peers and reputation.
//
// This folder holds all that stores data on the disk for the services. Start with [Store] for records, and with package
// blobs for content.
//
// Its directory contains:
//
//	lock        held while a node or an offline command has the directory open; the pid inside is advisory
//	format      the format version; 1 if the file is missing
//	records/    Badger's own files, and those of repairs; see repairDir and package loss
//	committed   how far the database has been written; see watermark
//	pure-cache  marks a database whose records are all disposable; see pureCacheFile
//	put-back    marks a pre-upgrade copy of the database; see migration
//	reserve     space set aside for deletions on a full disk; see diskReserve
//
// Package recordkind declares each kind of record. Those of this package each have a source file, with the key prefix
// at the top. Keys are readable text, and values are JSON unless noted otherwise:
//
//	alias/alice                       -> {"author":"bafkrei…"}
//	torrent/32ba7b976f9e753b…         -> {"digest":"sha256:…","kind":"layer","size":1048576}
//
// Writes are synced before they return, so they survive a crash of the machine. Only those of kv.UpdateUnsynced wait in
// the file unsynced-records until [Store.Sync]. Methods documented as atomic use a single Badger transaction.
//
// [OpenSmall] verifies all checksums. It repairs the damaged database of a pure cache, and returns [ErrCorrupt] for any
// other, which needs [Repair]. [Store.Verify] finds later damage.
package store
