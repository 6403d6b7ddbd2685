//go:build linux

package cluster

import "fmt"

const (
	cniConfig = `
[plugins.'io.containerd.cri.v1.runtime'.cni]
  bin_dirs = ["/opt/cni/bin"]
  use_internal_loopback = true
`
	// cniPlugin links a pod to the machine's bridge. It never reuses an address, so it has nothing to delete.
	cniPlugin = `#!/bin/sh -eu
[ "$CNI_COMMAND" = ADD ] || exit 0
prefix=%s n=2
until mkdir /run/pod$n 2>/dev/null; do n=$((n + 1)); done
nsenter --net="$CNI_NETNS" sh -ec "
	ip link add eth0 up type veth peer pod$n netns 1
	ip address add $prefix.$n/24 dev eth0
	ip route add default via $prefix.1"
ip link set pod$n up master pods
cat <<END
{"cniVersion": "1.0.0", "interfaces": [{"name": "eth0"}], "ips": [{"interface": 0, "address": "$prefix.$n/24"}]}
END
`
)

// addPodNetwork lets the machine run pods without hostNetwork, and returns their address range.
func (m *Machine) addPodNetwork() string {
	m.t.Helper()
	prefix := fmt.Sprint("10.78.", m.Addr.As4()[3])
	m.WriteFile(ConfigFile, m.ReadFile(ConfigFile)+cniConfig)
	m.WriteFile("/etc/cni/net.d/00-lab.conf", `{"cniVersion": "1.0.0", "name": "lab", "type": "lab"}`)
	m.script(`
		ip link add pods up type bridge
		ip link set pods address 02:00:00:00:00:02 # or it would change as pods are added
		ip address add "$1.1/24" dev pods
		echo 1 >/proc/sys/net/ipv4/ip_forward
		mkdir -p /opt/cni/bin
		echo "$2" >/opt/cni/bin/lab
		chmod +x /opt/cni/bin/lab`, prefix, fmt.Sprintf(cniPlugin, prefix))
	return prefix + ".0/24"
}
