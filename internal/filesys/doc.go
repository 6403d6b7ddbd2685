// Package filesys has the operations on files that package os lacks: free space, permissions on file systems that
// cannot store them, and trees whose folders are on other disks.
package filesys
