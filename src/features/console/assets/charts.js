// SPDX-License-Identifier: Apache-2.0
// Charts of the rates that the brokers keep: 60 samples, 5 seconds apart, oldest first.

import { h, svg } from "./dom.js";
import { atLeast, byteRate, duration, recordRate } from "./format.js";

/** @typedef {[bytesIn: number[], recordsIn: number[], bytesOut: number[]]} Rates */
/** @typedef {{rates: Rates, unknown: boolean[][]}} History In its unknown samples, a rate is only a lower bound. */
/**
 * How many brokers one of them saw alive in a step. Null if it recorded nothing then, and undefined if it is of a version
 * that does not count them. In these charts it is 0 before the broker's history begins.
 * @typedef {number | null | undefined} BrokerCount
 */

const SAMPLES = 60;
const SAMPLE_SECONDS = 5;

/**
 * Whether a sum lacks the part of a broker. A fraction means that the number of brokers changed within the step.
 * @param {BrokerCount[]} counts one for each broker that responds
 */
export function isIncomplete(counts) {
  const present = counts.filter((count) => count !== null);
  if (present.every((count) => count === undefined)) return present.length < Math.max(counts.length, 1);
  return present.some((count = 0) => count > present.length || !Number.isInteger(count));
}

/**
 * Adds up the histories of the brokers that respond.
 * @param {{history: (number | null)[][] | null, brokers?: BrokerCount[]}[]} parts
 * @returns {History}
 */
export function addHistories(parts) {
  const samples = [...Array(SAMPLES).keys()];
  const add = (/** @type {number} */ rate) =>
    samples.map((at) => parts.reduce((total, { history }) => total + (history?.[rate][at] ?? 0), 0));
  // Nothing is missing before the cluster's first sample, which the brokers take at different moments.
  const isBeforeStart = (/** @type {number} */ at) =>
    parts.length > 0 && parts.every(({ brokers }) => brokers?.[at] === 0);
  const lacksBroker = samples.map(
    (at) =>
      !isBeforeStart(at) &&
      !isBeforeStart(at - 1) &&
      isIncomplete(parts.map(({ brokers }) => (brokers?.[at] === 0 ? null : brokers?.[at]))),
  );
  const unknown = [0, 1, 2].map((rate) =>
    samples.map((at) => lacksBroker[at] || parts.some(({ history }) => history?.[rate][at] === null)),
  );
  return { rates: [add(0), add(1), add(2)], unknown };
}

/**
 * The first and the last index of each run of `value`.
 * @param {boolean[]} flags
 * @param {boolean} value
 */
export function runsOf(flags, value) {
  /** @type {[first: number, last: number][]} */
  const runs = [];
  flags.forEach((flag, at) => {
    if (flag !== value) return;
    if (flags[at - 1] !== value) runs.push([at, at]);
    runs[runs.length - 1][1] = at;
  });
  return runs;
}

/**
 * @param {number[]} values
 * @param {boolean[]} unknown these samples are drawn as a gray band
 * @param {string} kind
 * @param {(value: number) => string} [format] gives each sample a tooltip
 */
export function chart(values, unknown, kind, format) {
  const top = Math.max(...values) * 1.1 || 1;
  const width = values.length - 1;
  const points = values.map((value, at) => `${at},${(98 - (96 * value) / top).toFixed(1)}`);
  const lines = runsOf(unknown, false).flatMap(([first, last]) => {
    const run = points.slice(first, last + 1).join(" ");
    return [svg("polygon", { points: `${first},100 ${run} ${last},100` }), svg("polyline", { points: run })];
  });
  const bands = runsOf(unknown, true).map(([first, last]) =>
    svg("path", { class: "unknown", d: `M${first - 1},0H${last + 1}V100H${first - 1}Z` }),
  );
  const tooltip = (/** @type {number} */ value, /** @type {number} */ at) => {
    const text = unknown[at] ? `Unknown, at least ${format?.(value)}` : format?.(value);
    const title = svg("title", {}, `${text}, ${duration((width - at) * SAMPLE_SECONDS)} ago`);
    return svg("rect", { x: at - 0.5, width: 1, height: 100 }, title);
  };
  return svg(
    "svg",
    { class: `chart ${kind}`, viewBox: `0 0 ${width} 100`, preserveAspectRatio: "none", "aria-hidden": "true" },
    bands,
    lines,
    format && values.map(tooltip),
  );
}

/** @param {History} history */
export function trafficCards({ rates, unknown }) {
  /** @type {[string, string, (value: number | undefined) => string][]} */
  const cards = [
    ["Produced", "in", byteRate],
    ["Records produced", "records", recordRate],
    ["Consumed", "out", byteRate],
  ];
  return cards.map(([label, kind, format], rate) => {
    const [values, gaps] = [rates[rate], unknown[rate].filter(Boolean).length];
    return h(
      "div",
      "card stat traffic",
      h("div", "label", label),
      h("div", "value", atLeast(format(values.at(-1)), Number(unknown[rate].at(-1)))),
      h(
        "div",
        "detail",
        `peak ${atLeast(format(Math.max(...values)), gaps)} in 5 min${gaps > 0 ? "; gray is unknown" : ""}`,
      ),
      chart(values, unknown[rate], kind, format),
    );
  });
}
