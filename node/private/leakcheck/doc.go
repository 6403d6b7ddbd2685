// Package leakcheck keeps the layers of a private network from being published in any other network. Each private
// network lists its layers in a file ([Track]), and the others compare new releases with those lists ([Checker]).
// Backups have copies of the lists ([Lists]).
package leakcheck
