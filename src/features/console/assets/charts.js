// SPDX-License-Identifier: Apache-2.0
// Charts of the rates that the brokers keep: 60 samples, 5 seconds apart, oldest first.

import { h, svg } from "./dom.js";
import { byteRate, duration, recordRate } from "./format.js";

/** @typedef {[bytesIn: number[], recordsIn: number[], bytesOut: number[]]} History */

const SAMPLES = 60;
const SAMPLE_SECONDS = 5;

/**
 * Adds up the histories of several brokers.
 * @param {(History | null)[]} histories
 */
export function addHistories(histories) {
  const add = (/** @type {number} */ rate) =>
    Array.from({ length: SAMPLES }, (_, at) => histories.reduce((total, one) => total + (one?.[rate][at] ?? 0), 0));
  return /** @type {History} */ ([add(0), add(1), add(2)]);
}

/**
 * @param {number[]} values
 * @param {string} kind
 * @param {(value: number) => string} [format] gives each sample a tooltip
 */
export function chart(values, kind, format) {
  const top = Math.max(...values) * 1.1 || 1;
  const width = values.length - 1;
  const points = values.map((value, at) => `${at},${(98 - (96 * value) / top).toFixed(1)}`).join(" ");
  const tooltip = (/** @type {number} */ value, /** @type {number} */ at) =>
    svg(
      "rect",
      { x: at - 0.5, width: 1, height: 100 },
      svg("title", {}, `${format?.(value)}, ${duration((width - at) * SAMPLE_SECONDS)} ago`),
    );
  return svg(
    "svg",
    { class: `chart ${kind}`, viewBox: `0 0 ${width} 100`, preserveAspectRatio: "none", "aria-hidden": "true" },
    svg("polygon", { points: `0,100 ${points} ${width},100` }),
    svg("polyline", { points }),
    format && values.map(tooltip),
  );
}

/** @param {History} history */
export function trafficCards([bytesIn, recordsIn, bytesOut]) {
  /** @type {[string, number[], string, (value: number | undefined) => string][]} */
  const cards = [
    ["Produced", bytesIn, "in", byteRate],
    ["Records produced", recordsIn, "records", recordRate],
    ["Consumed", bytesOut, "out", byteRate],
  ];
  return cards.map(([label, values, kind, format]) =>
    h(
      "div",
      "card stat traffic",
      h("div", "label", label),
      h("div", "value", format(values.at(-1))),
      h("div", "detail", `peak ${format(Math.max(...values))} in 5 min`),
      chart(values, kind, format),
    ),
  );
}
