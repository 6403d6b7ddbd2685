// Package supplychain lists what an author has attached to a release: signatures, SBOMs, provenance and vulnerability
// scans. [Lister.List] serves dockchain show, the node's page and the guests' pages.
//
// A subject is the image or one of its platforms. Attachments are in four places, and the author's log signs each:
//
//   - her attestations of the image, which are entries of the log;
//   - BuildKit's attestation manifests in the image's index;
//   - her release of a subject's OCI referrers, under the tag sha256-HEX;
//   - her releases of cosign's tags, sha256-HEX.sig, .att and .sbom.
//
// A scan replaces only an earlier one of the same scanner and platform. A report that looked for no vulnerabilities is
// no scan.
//
// The package verifies no signature inside an attachment, and runs no scanner. It reads only manifests and the JSON
// files that may be scan reports.
package supplychain
