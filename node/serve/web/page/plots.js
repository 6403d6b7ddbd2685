// Plots: SVG, drawn at the width that they have, so that their text keeps its size.
import {draw, make, table} from "./elements.js";
import {bytes} from "./words.js";

// plot paints again whenever its width changes.
export function plot(name, height, paint, attributes) {
  const svg = draw("svg", {role: "img", "aria-label": name, height, ...attributes});
  new ResizeObserver(() => svg.clientWidth && svg.replaceChildren(...paint(svg.clientWidth).flat(Infinity).filter(Boolean))).observe(svg);
  return svg;
}

export const figures = (header, rows) => make("details", {}, make("summary", {class: "small soft"}, "Show as a table"), table(header, rows));

// steps are round numbers up to a figure, at most four.
function steps(most) {
  const power = 10 ** Math.floor(Math.log10(most / 2 || 1)), step = power * [1, 2, 5, 10].find(n => most / (n * power) <= 4);
  return Array.from({length: Math.floor(most / step)}, (_, i) => (i + 1) * step);
}

// bars has one for each day: parts are stacked, [class, figure].
export function bars(name, days) {
  const high = 132, most = Math.max(...days.map(d => d.parts.reduce((n, [, v]) => n + v, 0)), 1000);
  return plot(name, 180, width => {
    const left = 64, step = (width - left) / days.length, every = Math.ceil(90 / step), up = v => high * v / most;
    return [draw("line", {class: "rule", x1: 0, x2: width, y1: 158, y2: 158}), steps(most).map(v => [draw("line", {class: "rule", x1: 0, x2: width, y1: 158 - up(v), y2: 158 - up(v)}), draw("text", {x: 0, y: 154 - up(v)}, bytes(v))]),
      days.map((d, i) => {
        let y = 158;
        const x = left + i * step;
        return [d.parts.filter(([, v]) => v > 0).map(([kind, v]) => draw("rect", {class: kind, x, y: y -= Math.max(up(v), 1), width: step * .76, height: Math.max(up(v) - 1, 1)}, draw("title", {}, d.title))),
          (days.length - 1 - i) % every === 0 && draw("text", {x: Math.min(x, width - 44), y: 175}, d.name)];
      })];
  });
}

// share is a bar of parts side by side.
export function share(parts, attributes) {
  parts = parts.filter(([, v]) => v > 0);
  const sum = parts.reduce((n, [, v]) => n + v, 0), widths = parts.map(([, v]) => Math.max(v / sum, .008)), all = widths.reduce((n, w) => n + w, 0); // the smallest can be seen, too
  let x = 0;
  return draw("svg", {viewBox: "0 0 1000 10", preserveAspectRatio: "none", "aria-hidden": "true", ...attributes}, parts.map(([kind, , title], i) => {
    const width = 1000 * widths[i] / all, part = draw("rect", {class: kind, x, width: width - 2, height: 10}, title && draw("title", {}, title));
    x += width;
    return part;
  }));
}
export const key = (kind, ...text) => make("span", {}, make("i", {class: "key " + kind}), ...text);
