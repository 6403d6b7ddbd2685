// Package preheat has the members of a site fetch images before a rollout. A site is a group of nodes that share a
// secret, and each of them is a member.
//
// The node that runs the command polls each member with [Preheater.Preheat]. The member answers with
// [Preheater.HandlePreheat], and starts the download at the first query:
//
//	{"id":"K7Q…","image":"alice/app:1"}  → {"state":"running","done":1024,"total":4096}
//
// A member fetches three images at a time, under its own trust rules, and yields to the pulls of its clients. It saves
// no state: a download stops a minute after the last query, and the next query after a restart starts it again.
package preheat
