package testenv

import "os"

// HideDocker keeps this process and its children away from the machine's Docker and podman. Call it from TestMain in
// packages that run nodes, because a node lists Docker's images to notify the user about them.
func HideDocker() {
	if err := os.Setenv("DOCKER_HOST", "unix:///nonexistent/docker.sock"); err != nil {
		panic(err)
	}
}
