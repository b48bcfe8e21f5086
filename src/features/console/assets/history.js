// SPDX-License-Identifier: Apache-2.0
// The last 24 hours of the cluster, a broker, a topic or a group. Each broker keeps its own part since its start.

import { call } from "./api.js";
import { h, show } from "./dom.js";
import { byteRate, capitalized, count, latency, percent, sum, timeInSeconds } from "./format.js";
import { Table, texts } from "./table.js";
import { markLegend, TimeChart } from "./timechart.js";
import { badge, notice, section, select } from "./widgets.js";

/** @typedef {import("./page.js").Page} Page */
/** @typedef {import("./timechart.js").Mark} Mark */
/** @typedef {{now: number, startedAt: number, first: number, step: number, series: Record<string, (number | null)[]>, events: Mark[]}} History */
/** @typedef {{node: number, result: History}} Part */
/** @typedef {[series: string, title: string, detail: string, format: typeof count]} Subject */

const HOUR = 3_600_000;
const MIN_SPAN = 300_000;
const SPAN = "ottla.span";

/** @type {Subject[]} */
const THROUGHPUT = [
  ["produced", "Produced", "by clients", byteRate],
  ["consumed", "Consumed", "by clients", byteRate],
];
/** @type {Subject[]} */
const OF_BROKERS = [
  ...THROUGHPUT,
  ["produceLatency", "Produce latency", "99th percentile, with replication", latency],
  ["commitLatency", "Disk latency", "99th percentile of a write and sync of the journal", latency],
  ["fetchLatency", "Fetch latency", "99th percentile, of consumers that have records to read", latency],
  ["pollLatency", "Fetch latency at the log end", "99th percentile, with the wait for new records", latency],
  ["diskUse", "Disk use", "of the fullest disk", percent],
  ["diskBusy", "Disk saturation", "part of the time in which the busiest shard has a write in progress", percent],
];

/**
 * @param {History} history
 * @param {string} name
 * @param {number} time
 */
function valueAt({ series, first, step }, name, time) {
  return series[name]?.[(time - first) / step] ?? null;
}

/** @param {Part[]} parts */
function frameOf(parts) {
  // All brokers see the same events, and the one that has run longest has the most.
  const [{ first, step, startedAt, now, events }] = parts
    .map(({ result }) => result)
    .sort((a, b) => a.startedAt - b.startedAt);
  const start = Math.max(first, Math.floor(Math.min(startedAt, now - MIN_SPAN) / step) * step);
  const times = Array.from({ length: Math.floor((now - start) / step) + 1 }, (_, at) => start + at * step);
  return { times, marks: events.toSorted((a, b) => b.time - a.time) };
}

/**
 * @param {Part[]} parts
 * @param {{id: number}[]} brokers all that are registered
 * @param {number} since from when the chart combines the brokers' values
 */
function gapNotice(parts, brokers, since) {
  const oldest = Math.min(...parts.map(({ result }) => result.startedAt));
  const gaps = brokers.flatMap(({ id }) => {
    const own = parts.find(({ node }) => node === id)?.result;
    if (!own) return `Broker ${id} does not respond, so its part is missing, also in the past. `;
    const isPartial = own.startedAt > Math.max(since, oldest) + own.step;
    return isPartial ? `The part of broker ${id} is missing before its start at ${timeInSeconds(own.startedAt)}. ` : [];
  });
  return gaps.length > 0 && notice("warn", "This history is incomplete", gaps);
}

function eventTable() {
  /** @type {Record<string, import("./widgets.js").Tone>} */
  const tones = { restart: "bad", election: "warn", setting: "info", disk: "warn" };
  /** @type {import("./table.js").Column<Mark>[]} */
  const columns = [
    { title: "Time", cell: ({ time }) => timeInSeconds(time) },
    { title: "Kind", kind: "wide", cell: ({ kind }) => badge(tones[kind], capitalized(kind)) },
    texts("Event", ({ text }) => text, "name"),
  ];
  return new Table(columns, {
    empty: "Nothing has happened in this time.",
    filter: ["Filter events", ({ kind, text }) => `${kind} ${text}`],
  });
}

/**
 * @param {Page} page
 * @param {Subject[]} subjects
 * @param {object} options
 * @param {object} [options.params] a topic or a group
 * @param {(values: number[]) => number} [options.combine] makes one line of the brokers' values
 * @param {number} [options.node] only this broker's line
 * @param {string} [options.absent] what to say if no broker has a series
 * @param {(marks: Mark[]) => void} [options.onMarks]
 */
function historyCharts(page, subjects, { params, combine, node, absent, onMarks }) {
  const span = select([
    [24 * HOUR, "Last 24 hours"],
    [6 * HOUR, "Last 6 hours"],
    [HOUR, "Last hour"],
    [HOUR / 4, "Last 15 minutes"],
  ]);
  span.ariaLabel = "Time range";
  span.value = sessionStorage.getItem(SPAN) ?? span.value;
  const charts = subjects.map(([, ...rest]) => new TimeChart(...rest));
  const grid = h(
    "div",
    charts.length > 1 ? "grid charts" : "stack",
    charts.map(({ element }) => element),
  );
  const [note, hint] = [h("span", "muted"), h("div", "stack")];
  let age = 0;
  const refresh = page.poll(async (cluster) => {
    const spanMs = Math.min(Number(span.value), age > HOUR ? Infinity : HOUR);
    /** @type {Part[]} */
    const parts = await cluster.onAll("History", { ...params, spanMs });
    const { brokers } = await call("Node");
    grid.hidden = parts.length === 0;
    show(hint, grid.hidden && notice("info", "There is no history to show", [...cluster.failures.values()][0]));
    if (grid.hidden) return cluster.failures.clear();
    age = Math.max(...parts.map(({ result }) => result.now - result.startedAt));
    if (age > HOUR && spanMs < Number(span.value)) return refresh();
    const frame = frameOf(parts);
    subjects.forEach(([name, title], at) => {
      const lines = parts
        .filter((part) => node === undefined || part.node === node)
        .map((part) => ({
          label: `Broker ${part.node}`,
          color: part.node,
          values: frame.times.map((time) => valueAt(part.result, name, time)),
        }));
      const known = frame.times.map((_, step) => lines.flatMap(({ values }) => values[step] ?? []));
      charts[at].update(
        frame,
        combine
          ? [{ label: title, color: at, values: known.map((some) => (some.length ? combine(some) : null)) }]
          : lines,
      );
    });
    const [youngest] = parts.toSorted((a, b) => b.result.startedAt - a.result.startedAt);
    const { startedAt, now, step } = youngest.result;
    if (node === undefined) show(hint, gapNotice(parts, brokers, combine ? frame.times[0] : Infinity));
    show(
      note,
      `Steps of ${step / 1000} s. `,
      startedAt > now - Number(span.value) &&
        `Broker ${youngest.node} has history since its start at ${timeInSeconds(startedAt)}. `,
      parts.every(({ result }) => !result.series[subjects[0][0]]) && absent,
    );
    onMarks?.(frame.marks);
    if (!onMarks) cluster.failures.clear(); // The rest of the page reports them.
  }, 10_000);
  span.addEventListener("change", () => {
    sessionStorage.setItem(SPAN, span.value);
    refresh();
  });
  return h("div", "stack", h("div", "actions", span, note), markLegend(), hint, grid);
}

/** @param {Page} page */
export function historyPage(page) {
  const events = eventTable();
  page.render(
    "History",
    {},
    historyCharts(page, OF_BROKERS, { onMarks: (marks) => events.update(marks) }),
    section("Events", events.element),
  );
}

/**
 * @param {Page} page
 * @param {number} node
 */
export function brokerHistory(page, node) {
  return historyCharts(page, OF_BROKERS, { node });
}

/**
 * @param {Page} page
 * @param {string} topic
 */
export function topicHistory(page, topic) {
  const absent = "This topic has had no traffic, or is not among the 250 busiest of any broker.";
  return historyCharts(page, THROUGHPUT, { params: { topic }, combine: sum, absent });
}

/**
 * @param {Page} page
 * @param {string} group
 */
export function lagHistory(page, group) {
  const absent = "This group has not been measured yet, or is not among the 500 with the most lag of its coordinator.";
  return historyCharts(page, [["lag", "Lag", "in records, of the partitions with an offset", count]], {
    params: { group },
    combine: (values) => Math.max(...values),
    absent,
  });
}
