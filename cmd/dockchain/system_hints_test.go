package main

import (
	"cmp"
	"testing"
)

func TestHintsKnowTheState(t *testing.T) {
	t.Parallel()
	stopped := nodeState{configSources: configSources{keys: newConfigKeys()}, command: (&global{env: noEnv}).adminCommand}
	running, service := stopped, stopped
	running.running, running.Flags = true, map[string][]string{"registry": {""}}
	running.file.values = map[string]any{"bootstrap": []string{"old.example"}}
	service.service, service.command = true, (&global{env: noEnv, useService: true}).adminCommand
	for _, tt := range []struct {
		state      nodeState
		hint, want string // an empty want means no change
	}{
		{stopped, "dockchain run --mirror 127.0.0.1:5005", ""},
		{running, "use dockchain run, and retry", "use dockchain restart, and retry"},
		{running, "dockchain run --keep-free sets it", "dockchain config set storage.keep_free SIZE && dockchain restart sets it"},
		{running, "dockchain run --bootstrap HOST:PORT;", "dockchain config set bootstrap old.example,HOST:PORT && dockchain restart;"},
		{running, "dockchain run --proxy http://p:1; or", "dockchain config set proxy http://p:1 && dockchain restart; or"},
		{running, "dockchain run --registry [::1]:5000", "dockchain config set registry '[::1]:5000' && dockchain stop, " +
			"then start the node without --registry, which dockchain restart would keep"},
		{running, hint(errNoJournal), ""},
		{running, "dockchain run --help-all", ""},
		{service, "start a node: dockchain run", "start a node: sudo systemctl start dockchain"},
		{service, "dockchain run --watch-docker", "sudo dockchain config set watch_docker true && sudo dockchain restart"},
		{service, hint(errServiceStopped), ""},
		{service, hint(errNotInGroup), ""},
	} {
		if got, want := tt.state.adapt(tt.hint), cmp.Or(tt.want, tt.hint); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
