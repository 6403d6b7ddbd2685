package doctor

// Former wordings of BackupFix, CopyFix, ReadOnlyFix, KeysReplaced, ReplacedFix, RestoredFix and ThawFix. They are no
// longer printed, and are kept unchanged for programs that compare against them.
const (
	BackupMend = "if it is to take this node's place, stop this one; if not: dockchain author rotate, here, and it never will"
	CopyMend   = "on the one that is to go on: dockchain author rotate, and the other signs nothing any more; " +
		"or stop the other one; two machines that publish need a data directory each: dockchain author key --help"
	ReadOnlyMend = "sudo dmesg tells whether the system closed a disk that has errors: save what is on it first; " +
		"else sudo mount -o remount,rw opens it. A container wants a volume for its data"
	Replaced     = "the keys here sign nothing any more for your author"
	ReplacedMend = "publish there; if this machine is to take its place, stop both nodes and copy the author/ directory from there"
	RestoredMend = "leave the node running, and it asks others by itself (dockchain peers); if nobody else has your log: dockchain restore --nobody-else"
	ThawMend     = "on the one machine that is to go on: dockchain author recover; on another that runs with these keys: nothing, it follows by itself"
)
