package image

import (
	"fmt"
	"slices"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

const maxPlatform = 3*32 + 2

var platformRegexp = lazyregexp.New(`^[a-z0-9][a-z0-9_.-]{0,31}$`)

// knownArchitectures may be given without an OS, which then defaults to linux.
var knownArchitectures = []string{"386", "amd64", "arm", "arm64", "loong64", "mips64le", "ppc64le", "riscv64", "s390x"}

// ParsePlatform parses os/arch[/variant], and normalizes architecture aliases such as x86_64, aarch64 and armhf. As in
// Docker, arm64 means linux/arm64.
func ParsePlatform(s string) (ocispec.Platform, error) {
	bad := func() (ocispec.Platform, error) {
		return ocispec.Platform{}, fmt.Errorf("%w: %q is not os/arch[/variant]", ErrNoPlatform, clip(s))
	}
	if len(s) > maxPlatform {
		return bad()
	}
	parts := strings.Split(strings.ToLower(s), "/")
	if len(parts) == 1 && slices.Contains(knownArchitectures, normalize(ocispec.Platform{Architecture: parts[0]}).Architecture) {
		parts = []string{"linux", parts[0]}
	}
	if len(parts) != 2 && len(parts) != 3 {
		return bad()
	}
	for _, part := range parts {
		if !platformRegexp().MatchString(part) {
			return bad()
		}
	}
	p := ocispec.Platform{OS: parts[0], Architecture: parts[1]}
	if len(parts) == 3 {
		p.Variant = parts[2]
	}
	return normalize(p), nil
}

// FormatPlatform writes a platform as os/arch[/variant].
func FormatPlatform(p ocispec.Platform) string {
	s := p.OS + "/" + p.Architecture
	if p.Variant != "" {
		s += "/" + p.Variant
	}
	return s
}

// normalize gives each platform one spelling, as containerd's platforms
// package does: arm64/v8 is arm64, arm is arm/v7, amd64/v1 is amd64.
func normalize(p ocispec.Platform) ocispec.Platform {
	p.OS, p.Architecture, p.Variant = strings.ToLower(p.OS), strings.ToLower(p.Architecture), strings.ToLower(p.Variant)
	if p.OS == "macos" {
		p.OS = "darwin"
	}
	switch p.Architecture {
	case "x86_64", "x86-64":
		p.Architecture = "amd64"
	case "i386", "i486", "i586", "i686":
		p.Architecture = "386"
	case "aarch64":
		p.Architecture = "arm64"
	case "armhf":
		p.Architecture, p.Variant = "arm", "v7"
	case "armel":
		p.Architecture, p.Variant = "arm", "v6"
	}
	switch p.Architecture + "/" + p.Variant {
	case "arm64/v8", "arm64/8", "amd64/v1":
		p.Variant = ""
	case "arm/", "arm/7":
		p.Variant = "v7"
	case "arm/5", "arm/6", "arm/8":
		p.Variant = "v" + p.Variant
	}
	return p
}

// isPlatform reports whether the untrusted platform p is well-formed, and so safe to display and store.
func isPlatform(p ocispec.Platform) bool {
	p = normalize(p)
	return platformRegexp().MatchString(p.OS) && platformRegexp().MatchString(p.Architecture) &&
		(p.Variant == "" || platformRegexp().MatchString(p.Variant))
}

// RunsOn reports whether an image for the platform have runs on want.
func RunsOn(have, want ocispec.Platform) bool { return matchScore(have, want) > 0 }

// exactScore is the compatibility score of an image whose platform is exactly the requested one.
const exactScore = 100

// matchScore rates how well an image for have runs on want: 0 is incompatible, and higher is better. A machine can run
// lower variants of its architecture.
func matchScore(have, want ocispec.Platform) int {
	have, want = normalize(have), normalize(want)
	if have.OS != want.OS || have.Architecture != want.Architecture {
		return 0
	}
	if want.OSVersion != "" && have.OSVersion != want.OSVersion {
		return 0
	}
	if have.Variant == want.Variant {
		return exactScore
	}
	h, w := variantLevel(have), variantLevel(want)
	if h == 0 || w == 0 || h > w {
		return 0
	}
	return h
}

// variantLevel returns the number of p's variant (7 for v7), or 0 if it is unrecognized.
func variantLevel(p ocispec.Platform) int {
	v := p.Variant
	if v == "" {
		v = map[string]string{"arm64": "v8", "amd64": "v1"}[p.Architecture]
	}
	if len(v) == 2 && v[0] == 'v' && v[1] >= '1' && v[1] <= '9' {
		return int(v[1] - '0')
	}
	return 0
}

// IsAttestation reports whether d is a BuildKit provenance or SBOM manifest, which an index lists next to its images.
func IsAttestation(d Descriptor) bool {
	if d.Annotations["vnd.docker.reference.type"] == "attestation-manifest" {
		return true
	}
	return d.Platform != nil && d.Platform.OS == "unknown" && d.Platform.Architecture == "unknown"
}
