package sim

import (
	"os"
	"strings"
)

// hideMachine keeps this process from finding the user's proxy, registry logins and Docker Engine.
func hideMachine() {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if strings.HasSuffix(strings.ToUpper(name), "_PROXY") || strings.HasPrefix(name, "DOCKER_") {
			_ = os.Unsetenv(name)
		}
	}
	for _, name := range []string{"DOCKER_CONFIG", "REGISTRY_AUTH_FILE", "XDG_CONFIG_HOME", "XDG_RUNTIME_DIR"} {
		_ = os.Setenv(name, "/nonexistent")
	}
	_ = os.Setenv("DOCKER_HOST", "unix:///nonexistent/docker.sock")
}
