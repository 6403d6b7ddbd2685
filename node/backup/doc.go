// Package backup writes and reads backups of a node's data.
//
// A backup is a tar archive in an age file (https://age-encryption.org/v1) that a
// passphrase opens, so that nobody needs this program for it:
//
//	age -d FILE | tar -x
//
// The archive has, in this order,
//
//	backup.json          what it is: the format, which data of whom, when
//	config.toml          the configuration file, if there was one
//	network trust.toml api.token author/… sealed/… talk/… talk-private/…
//	records/00001.gz …   the records of the database, as gzip files of a few MB
//	blobs/sha256/…       files of images, if they were asked for
//	end.json             how much it was; without it the archive was cut
//
// Each record is as cdbmake reads it: "+4,5:name->value" and a newline, where the numbers
// are the bytes of name and value.
package backup
