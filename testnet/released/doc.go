// Package released checks the promises to users. Its tests, and those named Released in other packages, fail when the
// program breaks one of them:
//
//   - A program that follows the manual of commit 4c9ca68 keeps working. The manual is README.md, docs/ and --help.
//   - A rolling upgrade from that commit works. TestReleasedPeer in testnet/e2e/network runs its program as a peer.
//     That test builds a second program, so only .ci/nightly runs it.
//   - The stored data of every version opens whole.
//
// Everything else may change, including packages and Go names that docs/go.md does not promise. Break one of the first
// two promises only where users gain from it, and give the changelog an upgrade step.
//
//	testdata/commands.txt    each command with its flags
//	testdata/output.txt      the fields that -o json prints, with their types
//	testdata/name_output.txt what -o name prints
//	testdata/codes.txt       the error codes, with their HTTP status and exit code
//	testdata/failures.txt    the error codes of requests that a real node refuses
//	testdata/routes.txt      the routes of the API and of docker search
//	testdata/answers.txt     the fields in the answers of the API
//	testdata/metrics.txt     the metrics, with their types and labels
//	testdata/chart.txt       the values of the Helm chart, with their types and choices
//	testdata/15ca45e/go/     the programs of docs/go.md, in a module of their own
//
// # Stored data
//
// testdata/COMMIT has data directories that a version wrote, and what a newer program must answer from them. In order,
// the commits are 8170be9, e6f5ef7, 79119c3, 76728a5, 6e7a6d8, 35ef913, 1d45a4f, 4ea78d7, 15ca45e and 4c9ca68.
//
// The data of 76728a5 includes c, a site member that has cached four images of registry.example: a public one, a pinned
// one, one behind the node's login, and one behind a client's login that the node relayed.
// From 6e7a6d8 on, c also has a followed tag, a moved, a deleted and a refused one, and a partial download.
//
// From 35ef913 on, testdata/COMMIT/keeper has a keeper with its rule and releases, and a key for CI. The key's author
// exists only there.
//
// From 15ca45e on, testdata/COMMIT/stick has a stick with a signed release, its author's log, and an image of
// registry.example. The log revokes a second release, whose blobs are left from an earlier export into the same folder.
//
// testdata/4c9ca68/registry has an author's data directory, and the tags and blobs of the registry that is her keeper.
// It keeps her log, a release with a README, and a revoked release.
//
// testdata/4c9ca68/patch has a stored patch and its two gzip layers, as parts of a data directory. The layers contain a
// text, a gzip file and a jar that differ. Padding gives them the size from which a node makes patches.
//
// # Add a release
//
// Check out the commit to be released, and run:
//
//	go test ./testnet/released ./cmd/dockchain ./node/api -run Released -update
//	git diff testnet/released/testdata
//
// The diff may only add commands, flags, routes, fields, metrics and values. If a test fails, fix the program and not
// the file. Then:
//
//   - Run the tests a few times. Add a question mark to the type of each field that is
//     sometimes missing: number?.
//   - If the release has new routes or commands that answer in JSON, add requests for them to
//     answers_test.go and to cmd/dockchain/released_test.go. Add new views to
//     cmd/dockchain/released_views_test.go, which covers their optional fields.
//   - If the release writes anything new to the disk, add its data. Run two nodes: a publishes
//     images, and b fetches from it. Use the new features, stop both nodes, and pack their data
//     directories in testdata/COMMIT/data.tar.gz, without db/reserve. Write an expected.json
//     like those of the other releases. Do the same for a keeper, a stick, a
//     registry that is a keeper, and a patch.
//   - If its docs/go.md shows new code or names, copy them into the module of Go programs, as a new file.
//   - Set rollingUpgradeFrom in testnet/e2e/network to the commit.
//   - Raise Oldest in node/api/revision to the release's revision, and delete the code that serves only older programs.
//   - Add the commit to CHANGELOG.md, as "Release" in CONTRIBUTING.md says.
package released
