// Package copies keeps each image that a site uses on several members.
//
// A member that disappears takes its images with it. So every minute one member, the planner, surveys the inventories
// of all members, and sends orders for the missing copies. A [Copier] lists the orders as jobs, which the queue of
// package retention runs. wire.go has the protocol.
package copies
