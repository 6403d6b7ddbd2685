// Package netns simulates a small internet for tests, using Linux network namespaces. It needs root. Hosts can be
// behind NAT, and their links can have delay, loss and a rate limit.
//
//	lab, err := netns.New()
//	defer lab.Close()
//	seed, err := lab.Public(netns.Link{})
//	home, err := lab.Home(netns.Cone, netns.Link{Delay: 25 * time.Millisecond, Loss: 0.01, Rate: 100e6 / 8})
//	cmd := home.Command("dockchain", "run", …)
//
// A host, called a [Place], has a public address or is behind a router that has one. Public addresses are in
// 11.0.0.0/8, which programs treat as public but which is not routed outside the lab. Addresses behind routers are in
// 192.168.0.0/16. [Place.AddIPv6] adds an address in 2a11::/16.
//
// [DNS] and [Web] simulate servers on this internet, and record their requests.
//
// Each host's uplink is a TUN device connected to a switch in this process. The switch does the job of tc netem, also
// on kernels that lack it: packets wait in a bounded queue for the rate limit, are delayed, and are dropped according
// to a seeded random generator. The kernel does NAT, through nftables. Close removes everything, and the next lab
// cleans up after a killed process.
package netns
