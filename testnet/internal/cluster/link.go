//go:build linux

package cluster

// LimitLink limits what a machine receives to rate bytes per second.
func (c *Cluster) LimitLink(m *Machine, rate int64) {
	c.t.Helper()
	c.hub.script(`tc qdisc replace dev "$1" root tbf rate "$2"bps burst 1mb latency 30ms`, m.Name, rate)
}
