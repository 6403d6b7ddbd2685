package api

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// Attachments summarizes what an author has attached to a release. Her log signs all of it, but the signatures inside
// an attachment, such as cosign's, are not verified.
//
// See [Client.Attachments].
type Attachments struct {
	Scans []Scan       `json:"scans,omitempty"` // the newest scan of each scanner and platform
	Items []Attachment `json:"items,omitempty"` // everything else
	// Incomplete is set if a list of attachments could not be read, so that some may be missing.
	Incomplete bool `json:"incomplete,omitempty"`
}

// The kinds of an [Attachment].
const (
	AttachedSignature  = "signature"
	AttachedSBOM       = "sbom"
	AttachedProvenance = "provenance"
	AttachedOther      = "other"
)

// Attachment stands for an image's attachments of one kind and format.
type Attachment struct {
	Kind string `json:"kind"` // "signature", "sbom", "provenance" or "other"
	// Format is a name such as SPDX. For the kind "other", it is the predicate type or media type that the author gave.
	Format string `json:"format"`
	Count  int    `json:"count"` // number of such attachments, with those of all platforms
}

// Scan is a vulnerability report that an image's author has attached.
type Scan struct {
	// Platform is the platform that was scanned. It is set if the image has several, or the report is attached to one.
	Platform string `json:"platform,omitempty"`
	// PlatformUnknown is set if the image may have several platforms, and the report does not say which was scanned.
	PlatformUnknown bool `json:"platform_unknown,omitempty"`

	Scanner string    `json:"scanner,omitempty"` // "Trivy" or "Grype"
	Date    time.Time `json:"date,omitzero"`     // when the scanner ran, according to the report
	// Findings is left out if the report is too large, in an unknown format, or could not be fetched.
	Findings *Findings `json:"findings,omitempty"`
}

// Findings counts the vulnerabilities in a report by severity. One that affects two packages counts twice.
type Findings struct {
	Critical int `json:"critical"`
	High     int `json:"high"`
	Medium   int `json:"medium"`
	Low      int `json:"low"`     // includes Grype's "negligible"
	Unknown  int `json:"unknown"` // findings without a known severity
}

// String describes the scan in one line, such as "0 critical, 1 high, 0 medium, 4 low (Trivy, 2027-01-08)".
func (s Scan) String() string {
	text := "a report is too large, not available or in an unknown format"
	var about []string
	if f := s.Findings; f != nil {
		text = fmt.Sprintf("%d critical, %d high, %d medium, %d low", f.Critical, f.High, f.Medium, f.Low)
		if f.Unknown > 0 {
			text += fmt.Sprintf(", %d unknown", f.Unknown)
		}
		about = []string{s.Scanner, "undated"}
		if !s.Date.IsZero() {
			about[1] = s.Date.UTC().Format(time.DateOnly)
		}
	}
	if s.Platform != "" {
		about = append(about, s.Platform)
	} else if s.PlatformUnknown {
		about = append(about, "unknown platform")
	}
	if len(about) == 0 {
		return text
	}
	return text + " (" + strings.Join(about, ", ") + ")"
}

// Formats returns the formats of the attachments of one kind, such as "SPDX" or, for two of them, "cosign (2)".
func (a Attachments) Formats(kind string) (formats []string) {
	for _, item := range a.Items {
		switch {
		case item.Kind != kind:
		case item.Count > 1:
			formats = append(formats, fmt.Sprintf("%s (%d)", item.Format, item.Count))
		default:
			formats = append(formats, item.Format)
		}
	}
	return formats
}

// Attachments lists the signatures, SBOMs, provenance and newest scans that the author of a release has attached.
func (c *Client) Attachments(ctx context.Context, target string) (Attachments, error) {
	return call(ctx, c, RouteAttachments, RefParams{Ref: target})
}
