package main

import "testing"

func TestIsSecondNode(t *testing.T) {
	t.Parallel()
	moved := fileConfig{Home: new("/srv/node")}
	for name, tt := range map[string]struct {
		g    *global
		want bool
	}{
		"another home":            {&global{home: "/second"}, true},
		"the default home":        {&global{home: "/alice/.local/share/dockchain"}, false},
		"the service":             {&global{home: packagedService().home}, false},
		"home in the user's file": {&global{home: "/srv/node", file: moved}, false},
		"home in a named file":    {&global{home: "/srv/node", file: moved, config: "node.toml"}, true},
	} {
		tt.g.homeSet, tt.g.service, tt.g.env = true, packagedService(), lookupIn(map[string]string{"HOME": "/alice"})
		if got := tt.g.isSecondNode(); got != tt.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
