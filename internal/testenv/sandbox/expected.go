//go:build linux

package sandbox

// An expectedFailure is a test that fails with one release because of a known fault in the product. The test still
// runs. It counts as failed if it passes, or if it fails with another message.
type expectedFailure struct {
	pkg     string // the test's package path, relative to the module
	test    string // the test's name inside the sandbox, without the Debian release
	release Release
	message string // text that the failing test's output must contain
}

var expectedFailures = []expectedFailure{
	// The journal misses containers that cannot start: Docker 28 reports no "network connect" before the "disconnect".
	{pkg: "node/engine/watch", test: "TestDocker/no-program", release: Sid, message: "the journal has no start failure"},
}

func expectedFailuresOf(pkg string, release Release) (found []expectedFailure) {
	for _, e := range expectedFailures {
		if e.pkg == pkg && e.release == release {
			found = append(found, e)
		}
	}
	return found
}
