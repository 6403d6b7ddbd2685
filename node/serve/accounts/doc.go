// Package accounts tells the accounts of this machine apart on the registry's loopback listeners.
//
// Every account can connect to a loopback port, and TCP carries no credentials. So the node asks Linux or macOS who
// owns the client's socket, once for each connection. An account is admitted, with all rights of the node's owner, if
// it could control the node anyway:
//
//   - root, and the node's own user;
//   - the members of the group of the node's group socket, and of a Docker socket that root owns;
//   - the accounts that the setting local_users lists;
//   - the subordinate ids of all those, which their rootless containers use (subuid(5)).
//
// The user id 65534 is shared. Containers run as it, and a user namespace reports it for every account outside. So a
// node with that id admits only its own process.
//
// An account could also make a node connect in its place, by naming the registry as an upstream one. So responses to
// admitted accounts are marked as private, and a node that reads them treats them like images behind its login.
//
// [Guard] routes each request by its connection's account. [Policy] decides about an account, and [Identify] looks one
// up.
package accounts
