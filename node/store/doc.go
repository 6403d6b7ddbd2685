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
//
// # Damage
//
// Badger treats a damaged record as a missing one. So package fsck verifies its files before Badger opens them, and
// callers use [Store.Verify] before any step that cannot be undone. A disk can also fail in between, so a running
// store verifies its tables every minute. Above 60 MB it does so less often, to limit how much it reads. A crash, a
// full disk, a lock and a missing permission do not count as damage.
//
// A damaged database cannot show whether all its records were disposable, so the file pure-cache does. The store
// removes it before it writes a record that is not disposable, and each start decides again. On a full disk, a pure
// cache deletes the damaged database that it had set aside in records/damaged.
//
// # Space and tables
//
// On a full disk, pulls must still see new releases and revocations. So the logs of trusted and used authors may take
// half of the reserve (reserve_logs.go). The rest lets the node restart and delete data.
//
// Log entries never change, but Badger rewrites its tables in each compaction. So entries are in its value log, where
// they are written once.
//
// On 32-bit machines, Badger overwrites the start of a table that outgrows its first buffer. So these machines write
// uncompressed tables, whose size is known in advance, and the store compacts them without Badger's background
// compactors (tables_32bit.go). Every platform reads and repairs both kinds of table.
package store
