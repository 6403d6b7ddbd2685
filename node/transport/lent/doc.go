// Package lent passes open file descriptors from a CLI command to the node over a unix socket. The node may be unable
// to open the user's files itself: it may run as another user, without home directories, or in a container.
//
// The command opens each file and sends its descriptor (SCM_RIGHTS; see unix(7)). The node reads and writes at disk
// speed, new files belong to the user, and the node can access only the file or directory that the user named.
// Directory descriptors are never passed, because they would give access to other directories.
//
// The node sends requests and the command responds, with one line of JSON each. A connection concerns one file or,
// after "dir", one directory, to which later paths are relative:
//
//	{"do":"split","path":"/home/alice/app.tar:app:1.0"}
//	{"path":"/home/alice/app.tar","name":"app:1.0"}
//	{"do":"stat","path":"/home/alice/app.tar"}
//	{"mode":420,"size":10240}
//	{"do":"open","path":"/home/alice/app.tar"}
//	{}                                          and the descriptor
//	{"do":"dir","path":"/home/alice/layout","write":true}
//	{}
//	{"do":"lock"}
//	{}
//	{"do":"write","path":"index.json"}
//	{}                                          and the descriptor
//	{"do":"end"}                                renames the finished file into place
//	{}
//
// A written file is removed unless "end" commits it, even if the node dies.
package lent
