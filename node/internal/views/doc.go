// Package views has the documents that a node's doors give to people and programs, where they
// belong to no single room: searches and descriptions of images, its status, repositories,
// statistics and events.
package views
