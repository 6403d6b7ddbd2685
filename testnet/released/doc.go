// Package released checks backward compatibility. Its tests, and those named Released in
// other packages, fail when the program breaks a released API. Commits 8170be9, e6f5ef7,
// 79119c3, 76728a5, 6e7a6d8, 35ef913, 1d45a4f and 4ea78d7 count as released.
//
//	testdata/names.txt       exported Go names with their types, see [Names]
//	testdata/packages.txt    the public packages; any other must be below an internal directory
//	testdata/commands.txt    each command with its flags
//	testdata/output.txt      the fields that -o json prints, with their types
//	testdata/name_output.txt what -o name prints; for pin ls, 76728a5 counts
//	testdata/codes.txt       the error codes, with their HTTP status and exit code
//	testdata/failures.txt    the error codes of requests that a real node refuses
//	testdata/routes.txt      the routes of the API and of docker search
//	testdata/answers.txt     the fields in the answers of the API
//	testdata/metrics.txt     the metrics, with their types and labels
//	testdata/chart.txt       the values of the Helm chart, with their types and choices
//	testdata/COMMIT/         data directories that a release wrote, and what a newer
//	                         program must answer from them
//
// Each release keeps the promises of those before it, so one file holds them all.
//
// The data of 76728a5 includes c, a site member that has cached four images of registry.example: a public one, a pinned
// one, one behind the node's login, and one behind a client's login that the node relayed.
// From 6e7a6d8 on, c also has a followed tag, a moved, a deleted and a refused one, and a partial download.
//
// From 35ef913 on, testdata/COMMIT/keeper has a keeper with its rule and releases, and a key for CI. The key's author
// exists only there.
//
// # Internal types
//
// The exported fields and methods of an internal type are promised if other modules can reach
// them, through an alias, a field or a signature. names.txt refers to such a type by its public
// alias. If it has none, NAME#N stands for the Nth defined type in the type of NAME. Internal
// packages and types can therefore be renamed. The name of an embedded field must stay: when you
// rename its type, embed an alias with the old name.
//
// Exchange.Rooms is an exception. The method must exist, but its result is not promised.
//
// # Add a release
//
// Check out the commit to be released, and run:
//
//	go run ./testnet/released/keep HEAD
//	go test ./testnet/released ./cmd/dockchain ./node/internal/errdefs -run Released -update
//	git diff testnet/released/testdata
//
// The diff may only add names, flags, routes, fields, metrics and values. If a test fails, fix the program and not the
// file. Then:
//
//   - Run the tests a few times. Add a question mark to the type of each field that is
//     sometimes missing: number?.
//   - If the release has new routes or commands that answer in JSON, add requests for them to
//     answers_test.go and to cmd/dockchain/released_test.go. Add new views to
//     cmd/dockchain/released_views_test.go, which covers their optional fields.
//   - If the release writes anything new to the disk, add its data. Run two nodes: a publishes
//     images, and b fetches from it. Use the new features, stop both nodes, and pack their data
//     directories in testdata/COMMIT/data.tar.gz, without db/reserve. Write an expected.json
//     like those of the other releases.
package released
