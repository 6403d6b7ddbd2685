package supplychain

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// kindScan is the kind of an attachment whose type announces a vulnerability report.
const kindScan = "scan"

// maxTypeLength limits the characters of an unknown type that are shown.
const maxTypeLength = 200

// knownTypes maps a part of a predicate type or media type to its kind and format. The first match counts.
var knownTypes = []struct{ part, kind, format string }{
	{"sigstore.dev/cosign/sign/", api.AttachedSignature, "cosign"},
	{"application/vnd.dev.cosign.simplesigning.", api.AttachedSignature, "cosign"},
	{"application/vnd.dev.cosign.artifact.sig.", api.AttachedSignature, "cosign"},
	{"application/vnd.cncf.notary.signature", api.AttachedSignature, "Notation"},
	{"slsa.dev/provenance/", api.AttachedProvenance, "SLSA"},
	{"spdx", api.AttachedSBOM, "SPDX"},
	{"cyclonedx", api.AttachedSBOM, "CycloneDX"},
	{"syft", api.AttachedSBOM, "Syft"},
	{"/attestation/vuln", kindScan, ""},
	{"trivy", kindScan, ""},
	{"grype", kindScan, ""},
}

// classify returns the kind and format for a predicate type or media type.
func classify(typ string) (kind, format string) {
	lower := strings.ToLower(typ)
	for _, known := range knownTypes {
		if strings.Contains(lower, known.part) {
			return known.kind, known.format
		}
	}
	return api.AttachedOther, ""
}

// predicateTypeOf returns the predicate type that cosign or BuildKit has noted on a manifest or a file, or "".
func predicateTypeOf(annotations map[string]string) string {
	return cmp.Or(
		annotations["dev.sigstore.bundle.predicateType"],
		annotations["in-toto.io/predicate-type"],
		annotations["predicateType"],
	)
}

// isGenericType reports whether an artifact type says nothing about the content.
func isGenericType(typ string) bool {
	switch typ {
	case "",
		"application/vnd.oci.empty.v1+json",
		"application/vnd.oci.image.config.v1+json",
		"application/vnd.docker.container.image.v1+json",
		"application/vnd.docker.attestation.manifest.v1+json",
		"application/vnd.dev.cosign.artifact.sbom.v1+json":
		return true
	}
	return false
}

// mayBeReport reports whether a file of an attachment is worth reading as a scan report. oras gives every file the
// media type of a layer by default, so its name counts too.
func mayBeReport(file image.Descriptor) bool {
	return strings.Contains(file.MediaType, "json") ||
		strings.HasSuffix(file.Annotations["org.opencontainers.image.title"], ".json")
}

// shorten cuts a type to maxTypeLength characters.
func shorten(typ string) string { return fmt.Sprintf("%.*s", maxTypeLength, typ) }
