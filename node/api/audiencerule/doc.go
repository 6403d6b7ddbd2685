// Package audiencerule decides whether an image may go to an open network, which anybody can join.
//
// Publishing there cannot be undone, and a script cannot be asked. So the rule looks at signs. A sign is anything that
// shows which network the user means: a flag, a variable, a setting, a key for CI, an invitation, the image's name, or
// a value that a missing secret has left empty. Each sign has a source. From the nearest to the farthest, the sources
// are the command's flags, its variables and its key, its settings, and then the same three of the node's start.
//
// A command collects its signs and sends them to the node in an [Offer]. The node adds those of its own start, and
// calls [Decide]. A registry push has only the node's signs, and a request to the API also has its header. A
// command that would start the node but finds it running leaves the signs of that [Start] with the node.
//
// The rule only refuses or warns. It never chooses another network, so no command changes its audience unnoticed.
// Being a member of a private network is no sign. docs/audience.md states the rule for users.
package audiencerule
