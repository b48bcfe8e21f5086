// SPDX-License-Identifier: Apache-2.0
// The last 24 hours of the cluster, a broker, a topic or a group. Each broker keeps its own part.

import { call } from "./api.js";
import { isIncomplete } from "./charts.js";
import { h, show } from "./dom.js";
import { eventTable, mergeEvents } from "./events.js";
import { byteRate, count, cpu, latency, percent, recordRate, sum, timeInSeconds } from "./format.js";
import { markLegend, TimeChart } from "./timechart.js";
import { notice, section, select } from "./widgets.js";

/** @typedef {import("./api.js").Cluster} Cluster */
/** @typedef {import("./page.js").Page} Page */
/** @typedef {import("./timechart.js").Frame} Frame */
/** @typedef {import("./timechart.js").Line} Line */
/** @typedef {import("./timechart.js").Mark} Mark */
/**
 * @typedef {object} History
 * @property {number} now
 * @property {number} startedAt
 * @property {number} first
 * @property {number} step
 * @property {Record<string, (number | null)[]>} series
 * @property {import("./events.js").BrokerEvent[]} events
 * @property {boolean} [hidesLag]
 * @property {boolean} [countsBrokers] in the series `brokers`; 0.4.0 does not
 */
/** @typedef {{node: number, result: History}} Part */
/** @typedef {[series: string, title: string, detail: string, format: typeof count]} Subject */

const HOUR = 3_600_000;
const MIN_SPAN = 300_000;
const BUSIEST_TOPICS = 5;
const SPAN = "ottla.span";

/** @type {Subject[]} */
const THROUGHPUT = [
  ["produced", "Produced", "by clients", byteRate],
  ["consumed", "Consumed", "by clients", byteRate],
];
/** @type {Subject[]} */
const OF_BROKERS = [
  ...THROUGHPUT,
  ["requests", "Requests", "of clients and other brokers", recordRate],
  ["cpu", "CPU", "of the process, in percent of one core", cpu],
  ["connections", "Connections", "of clients and other brokers", count],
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
function timesOf(parts) {
  const [{ first, step, startedAt, now }] = parts.map(({ result }) => result).sort((a, b) => a.startedAt - b.startedAt);
  const start = Math.max(first, Math.floor(Math.min(startedAt, now - MIN_SPAN) / step) * step);
  return Array.from({ length: Math.floor((now - start) / step) + 1 }, (_, at) => start + at * step);
}

/**
 * What a broker has recorded about a step.
 * @param {History} history
 * @param {number} time
 * @returns {import("./charts.js").BrokerCount}
 */
function brokersAt(history, time) {
  if (history.countsBrokers) return valueAt(history, "brokers", time);
  return time >= history.startedAt && time + history.step / 2 < history.now ? undefined : null;
}

/**
 * The steps in which a sum over `parts` lacks a broker. Those before the first sample are none, nor is one that has just begun.
 * @param {Part[]} parts
 * @param {number[]} times
 * @param {boolean} isOneBroker the other brokers do not matter
 */
function unknownSteps(parts, times, isOneBroker) {
  const counts = times.map((time) => parts.map(({ result }) => brokersAt(result, time)));
  const hasSample = counts.map((some) => some.some((one) => one !== null));
  const isYoung = parts.every(({ result }) => result.startedAt >= times[0]);
  const first = isYoung ? hasSample.indexOf(true) : 0;
  return counts.map((some, at) => {
    if (first < 0 || at < first || (at === times.length - 1 && !hasSample[at])) return false;
    return isOneBroker ? !hasSample[at] : isIncomplete(some);
  });
}

/**
 * A broker that was recording and has no value had no traffic.
 * @param {Part[]} parts
 * @param {string[]} names of the series to add up
 * @param {number[]} times
 */
function totals(parts, names, times) {
  return times.map((time) => {
    const recording = parts.filter(({ result }) => brokersAt(result, time) !== null);
    const values = recording.flatMap(({ result }) => names.map((name) => valueAt(result, name, time) ?? 0));
    return recording.length > 0 ? sum(values) : null;
  });
}

/**
 * @param {Part[]} parts
 * @param {string} name
 * @param {number[]} times
 * @returns {Line[]}
 */
function brokerLines(parts, name, times) {
  return parts.map(({ node, result }) => ({
    label: `Broker ${node}`,
    color: node,
    values: times.map((time) => valueAt(result, name, time)),
  }));
}

/**
 * With their values and authors, where the broker and the user's rights allow it.
 * @param {Part[]} parts
 * @param {number} spanMs
 */
function detailedEvents(parts, spanMs) {
  const load = (/** @type {Part} */ { node, result }) =>
    result.countsBrokers
      ? call("Events", { spanMs }, node).catch((error) => {
          if (!error.isDenied) throw error;
          return result.events;
        })
      : result.events;
  return Promise.all(parts.map(load));
}

/**
 * @param {Cluster} cluster
 * @param {Part[]} parts the brokers to add up
 * @param {number} spanMs
 * @param {number[]} times
 * @returns {Promise<Line[]>}
 */
async function busiestTopics(cluster, parts, spanMs, times) {
  /** @type {Map<string, number>} */
  const weights = new Map();
  const ranking = parts.filter(({ result }) => result.countsBrokers);
  /** @type {any[]} */
  const lists = await Promise.all(ranking.map(({ node }) => cluster.on(node, "BusiestTopics", { spanMs })));
  for (const rows of lists) {
    for (const [topic, weight] of rows ?? []) weights.set(topic, (weights.get(topic) ?? 0) + weight);
  }
  const busiest = [...weights].sort((a, b) => b[1] - a[1]).slice(0, BUSIEST_TOPICS);
  const lines = [];
  // One after the other, because a node runs few calls at a time.
  for (const topic of busiest.map(([name]) => name).sort()) {
    const params = { topic, spanMs, withoutEvents: true };
    const loading = parts.map(async ({ node }) => ({ node, result: await cluster.on(node, "History", params) }));
    /** @type {{node: number, result: any}[]} */
    const ofTopic = await Promise.all(loading);
    if (ofTopic.some(({ result }) => !result)) break;
    const values = totals(ofTopic, ["produced", "consumed"], times);
    lines.push({ label: topic, color: lines.length, values, isSum: true });
  }
  return lines;
}

/**
 * @param {Part[]} parts
 * @param {{id: number}[]} brokers all that are registered
 */
function gapNotice(parts, brokers) {
  const gaps = brokers
    .filter(({ id }) => !parts.some(({ node }) => node === id))
    .map(({ id }) => `Broker ${id} does not respond, so its part is missing until it is back, also in the past. `);
  return gaps.length > 0 && notice("warn", "This history is incomplete", gaps);
}

/**
 * @param {Page} page
 * @param {Subject[]} subjects
 * @param {object} options
 * @param {object} [options.params] a topic or a group. Without it, there is also a chart of the busiest topics.
 * @param {(parts: Part[], subject: Subject, frame: Required<Frame>) => [Frame, Line[]]} [options.draw] by default a line
 *   for each broker
 * @param {number} [options.node] only this broker
 * @param {string} [options.absent] what to say if no broker has a series
 * @param {(marks: Mark[]) => void} [options.onMarks]
 */
function historyCharts(page, subjects, { params, draw, node, absent, onMarks }) {
  const span = select([
    [24 * HOUR, "Last 24 hours"],
    [6 * HOUR, "Last 6 hours"],
    [HOUR, "Last hour"],
    [HOUR / 4, "Last 15 minutes"],
  ]);
  span.ariaLabel = "Time range";
  span.value = sessionStorage.getItem(SPAN) ?? span.value;
  const charts = subjects.map(([, ...rest]) => new TimeChart(...rest));
  const busiest = params ? undefined : new TimeChart("Busiest topics", "produced and consumed bytes", byteRate);
  const elements = charts.map(({ element }) => element);
  if (busiest) elements.splice(THROUGHPUT.length, 0, busiest.element);
  const grid = h("div", charts.length > 1 ? "grid charts" : "stack", elements);
  const [note, hint] = [h("span", "muted"), h("div", "stack")];
  let age = 0;
  const refresh = page.poll(
    async (cluster) => {
      const spanMs = Math.min(Number(span.value), age > HOUR ? Infinity : HOUR);
      /** @type {Part[]} */
      const parts = await cluster.onAll("History", { ...params, spanMs });
      const { brokers } = await call("Node");
      grid.hidden = parts.length === 0;
      show(hint, grid.hidden && notice("info", "There is no history to show", [...cluster.failures.values()][0]));
      if (grid.hidden) return cluster.failures.clear();
      age = Math.max(...parts.map(({ result }) => result.now - result.startedAt));
      if (age > HOUR && spanMs < Number(span.value)) return refresh();
      const shown = parts.filter((part) => node === undefined || part.node === node);
      const times = timesOf(parts);
      const events = onMarks ? await detailedEvents(parts, spanMs) : parts.map(({ result }) => result.events);
      const nodes = parts.map((part) => part.node);
      const marks = mergeEvents(events, nodes);
      const frame = { times, marks, unknown: unknownSteps(shown, times, node !== undefined) };
      subjects.forEach((subject, at) => {
        const [own, lines] = draw?.(shown, subject, frame) ?? [{ times, marks }, brokerLines(shown, subject[0], times)];
        charts[at].update(own, lines);
      });
      const [youngest] = parts.toSorted((a, b) => b.result.startedAt - a.result.startedAt);
      const { startedAt, now, step } = youngest.result;
      if (node === undefined) show(hint, gapNotice(parts, brokers));
      show(
        note,
        `Steps of ${step / 1000} s. `,
        startedAt > now - Number(span.value) &&
          `Broker ${youngest.node} has history since ${timeInSeconds(startedAt)}. `,
        parts.some(({ result }) => result.hidesLag)
          ? "Lag that may include a topic which you may not describe is left out."
          : parts.every(({ result }) => !result.series[subjects[0][0]]) && absent,
      );
      onMarks?.(marks);
      busiest?.update(frame, await busiestTopics(cluster, shown, spanMs, times));
      if (!onMarks) cluster.failures.clear(); // The rest of the page reports them.
    },
    10_000,
    onMarks ? {} : { parts: [grid] },
  );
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
  return historyCharts(page, THROUGHPUT, {
    params: { topic },
    draw: (parts, [name, title], frame) => {
      // Where the total is unknown, the brokers' lines show what is known.
      const known = parts.filter(({ result }) => frame.unknown.includes(true) && result.series[name]);
      const label = known.length > 0 ? "Total" : title;
      const total = { label, color: 0, values: totals(parts, [name], frame.times), isSum: true };
      return [frame, [total, ...brokerLines(known, name, frame.times)]];
    },
    absent,
  });
}

/**
 * @param {Page} page
 * @param {string} group
 */
export function lagHistory(page, group) {
  const absent = "This group has not been measured yet, or is not among the 500 with the most lag of its coordinator.";
  return historyCharts(page, [["lag", "Lag", "in records, of the partitions with an offset", count]], {
    params: { group },
    draw: (parts, [name, title], frame) => {
      // Only the group's coordinator has a value, so a step with any is known.
      const values = frame.times.map((time) => {
        const known = parts.flatMap(({ result }) => valueAt(result, name, time) ?? []);
        return known.length > 0 ? Math.max(...known) : null;
      });
      const unknown = frame.unknown.map((isUnknown, at) => isUnknown && values[at] === null);
      return [{ ...frame, unknown }, [{ label: title, color: 0, values }]];
    },
    absent,
  });
}
