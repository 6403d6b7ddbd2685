// What an author has attached to a release: her newest scans, signatures, SBOMs and provenance.
import {facts, heading, make, quoted, sheet, soft} from "./elements.js";
import {date} from "./words.js";
import {toned} from "./cards.js";

/**
 * @typedef {{critical: number, high: number, medium: number, low: number, unknown: number}} Findings
 * @typedef {{platform?: string, platform_unknown?: boolean, scanner?: string, date?: string, findings?: Findings}} Scan
 * @typedef {{kind: string, format: string, count: number}} Attachment
 */

/** @param {Findings} findings */
const severityCounts = ({critical, high, medium, low, unknown}) => [
  critical > 0 ? toned("no", `${critical} critical`) : "0 critical", ", ",
  high > 0 ? toned("mind", `${high} high`) : "0 high",
  `, ${medium} medium, ${low} low`, unknown > 0 && `, ${unknown} unknown`,
];

/** @param {Scan} scan */
function scanSummary(scan) {
  const platform = scan.platform_unknown ? "unknown platform" : scan.platform;
  const details = [scan.scanner, scan.findings && (scan.date ? date(scan.date) : "undated"), platform];
  return make("div", {},
    scan.findings ? severityCounts(scan.findings) : "A report is too large, not available or in an unknown format.",
    make("div", {class: "small soft"}, details.filter(Boolean).join(", ")));
}

/**
 * Returns the box that lists a release's attachments, or false if it has none.
 * @param {{scans?: Scan[], items?: Attachment[], incomplete?: boolean}} attachments
 */
export function attachmentsSheet({scans = [], items = [], incomplete = false}) {
  /** @param {string} kind */
  const formats = kind => items.filter(i => i.kind === kind).map(i => i.count > 1 ? `${i.format} (${i.count})` : i.format);
  const others = formats("other").map(type => make("div", {}, quoted("span", type)));
  return (scans.length + items.length > 0 || incomplete) && sheet(heading("Attached by its author"),
    facts([
      ["Scan", scans.length > 0 && make("div", {}, scans.map(scanSummary))],
      ["Signatures", formats("signature").join(", ")],
      ["SBOM", formats("sbom").join(", ")],
      ["Provenance", formats("provenance").join(", ")],
      ["Other", others.length > 0 && make("div", {}, others)],
    ]),
    incomplete && soft("Some attachments could not be read."));
}
