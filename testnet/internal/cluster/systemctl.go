//go:build linux

package cluster

import "strconv"

const (
	// systemctlScript asks the supervisor to restart containerd, and waits for its answer.
	systemctlScript = `#!/bin/sh -e
case "$*" in
"show --property=ActiveState,KillMode containerd") printf 'KillMode=process\nActiveState=active\n' ;;
"reset-failed containerd") ;;
"restart containerd") echo >/run/restart; read -r status </run/restarted; exit "$status" ;;
*) exit 2 ;;
esac`
	// supervisorScript keeps containerd out of the cgroup and the namespaces of the calling process.
	supervisorScript = `pid=$1
while read -r _ </run/restart; do
	echo restart >>` + RestartLog + `
	while [ -n "$pid" ] && kill "$pid" 2>/dev/null; do sleep 0.1; done
	sh -e ` + StartHook + `
	status=$? pid=
	[ $status != 0 ] || { containerd --log-level=warn >>/var/log/daemons/containerd 2>&1 & pid=$!; }
	echo $status >/run/restarted
done`
)

// Files of the stand-in for systemctl.
const (
	// RestartLog has a line for each restart that has begun.
	RestartLog = "/run/restarts"
	// StartHook is a shell script like ExecStartPre: containerd starts once it has succeeded.
	StartHook = "/run/start-hook"
)

// InstallSystemctl adds a stand-in for systemctl that can restart containerd. Do not use KillContainerd afterwards.
func (m *Machine) InstallSystemctl() {
	m.t.Helper()
	m.script(`
		mkfifo /run/restart /run/restarted
		touch "$2" "$3"
		printf %s "$1" >/usr/local/bin/systemctl
		chmod +x /usr/local/bin/systemctl`, systemctlScript, RestartLog, StartHook)
	m.StartDaemon("sh", "-c", supervisorScript, "sh", strconv.Itoa(m.containerd))
}
