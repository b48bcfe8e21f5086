// SPDX-License-Identifier: Apache-2.0
// What the nodes report about themselves, and the notices for it. The nodes judge; this only shows their verdicts.

import { call } from "./api.js";
import { h, link } from "./dom.js";
import { capitalized, sum } from "./format.js";
import { notice } from "./widgets.js";

/** @typedef {{state: string, title: string, advice: string, check?: string, why?: string}} Finding */

/** The readiness and the metrics of one node. */
export class NodeReport {
  /** @type {Map<string, {labels: Record<string, string>, value: number}[]>} */
  #series = new Map();

  /** @param {import("./api.js").Message} report the result of the Node call */
  constructor(report) {
    /** @type {number} */
    this.id = report.id;
    /** @type {string} */
    this.clusterId = report.clusterId;
    /** @type {boolean} */
    this.isReady = report.ready;
    /** @type {string[]} */
    this.reasons = report.reasons;
    /** @type {Finding[]} */
    this.conditions = report.conditions ?? [];
    /** @type {{id: number, rack: string, fenced: boolean, stopping: boolean, decommissioned?: boolean, endpoints: string[]}[]} */
    this.brokers = report.brokers;
    /** False for a user who may not describe the cluster. */
    this.hasDetails = report.metrics !== "";
    for (const [, name, text, value] of report.metrics.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
      const pairs = [...(text ?? "").matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, key, label]) => [key, label]);
      this.#series.set(name, [...this.series(name), { labels: Object.fromEntries(pairs), value: Number(value) }]);
    }
  }

  /** @param {string} name */
  series(name) {
    return this.#series.get(name) ?? [];
  }

  /**
   * The sum of a metric's series; undefined if the node does not know it.
   * @param {string} name
   */
  value(name) {
    const total = sum(this.series(name).map(({ value }) => value));
    return this.series(name).length && !Number.isNaN(total) ? total : undefined;
  }

  directories() {
    return this.series("ottla_log_directory_offline").map(({ labels: { directory }, value }) => {
      const of = (/** @type {string} */ name) =>
        this.series(`ottla_log_directory_${name}_bytes`).find(({ labels }) => labels.directory === directory)?.value;
      return { directory, isOffline: value === 1, size: of("size"), free: of("free"), used: of("used") ?? 0 };
    });
  }
}

/** @typedef {NodeReport["brokers"][number] & {report?: NodeReport, failure?: string}} Broker */

/** The report of this console's node, and of every broker that it knows. */
export async function loadReports() {
  const local = new NodeReport(await call("Node"));
  /** @type {Promise<Broker>[]} */
  const loading = local.brokers.map(async (broker) => {
    if (broker.id === local.id) return { ...broker, report: local };
    // One broker that hangs must not keep the others off the page.
    const timeout = new Promise((_, reject) => setTimeout(reject, 3000, new Error("No response within 3 s.")));
    try {
      return { ...broker, report: new NodeReport(await Promise.race([call("Node", {}, broker.id), timeout])) };
    } catch (error) {
      return { ...broker, failure: /** @type {Error} */ (error).message };
    }
  });
  return { local, brokers: await Promise.all(loading) };
}

/** @param {Finding} finding a failed check, or a condition of a node */
function findingNotice({ state, title, advice, check, why }) {
  const steps = `${capitalized(advice)}. `.split("`").map((part, at) => (at % 2 ? h("code", {}, part) : part));
  const topics = (check === "leaders" || check === "replicas") && link("See the topics", "problem-topics");
  return notice(
    state === "broken" ? "bad" : "warn",
    capitalized(title),
    why && [capitalized(why), h("br")],
    steps,
    topics,
  );
}

/** @param {NodeReport | undefined} report */
function readiness(report) {
  if (!report || report.isReady) return [];
  const reasons = report.reasons.map((reason) => `${capitalized(reason)}. `);
  return [
    notice("warn", `Node ${report.id} is not ready`, reasons, "Do not restart another node until this one is ready."),
  ];
}

/** @param {NodeReport} report */
export function nodeNotices(report) {
  return [...readiness(report), ...report.conditions.map(findingNotice)];
}

/**
 * @param {{state: string, checks: Finding[], conditions: Finding[]}} health the result of the Health call
 * @param {NodeReport} local
 * @param {Broker[]} brokers
 */
export function clusterNotices({ state, checks, conditions }, local, brokers) {
  const rank = (/** @type {Finding} */ check) => Number(check.state !== "broken");
  const verdicts = checks
    .filter(({ title }) => title)
    .sort((a, b) => rank(a) - rank(b))
    .map(findingNotice);
  const unready = [...new Set([local, ...brokers.map(({ report }) => report)])].flatMap(readiness);
  const hidden = "The details need the permission DESCRIBE on the cluster.";
  if (state === "good" && unready.length === 0) {
    verdicts.push(
      notice(
        "good",
        "The cluster is healthy",
        "All voters and brokers are up, and every partition has a leader and its replicas in sync.",
      ),
    );
  } else if (state === "unknown") {
    const why = local.hasDetails ? checks.find((check) => check.state === "unknown")?.why : hidden;
    verdicts.push(notice("info", "No problem was found, but some checks could not be made", why));
  } else if (state !== "good" && verdicts.length + conditions.length === 0) {
    verdicts.push(notice(state === "broken" ? "bad" : "warn", "A node has a fault", hidden));
  }
  const silent = state === "broken" ? [] : brokers.filter(({ fenced, failure }) => failure && !fenced);
  return [
    ...verdicts,
    ...conditions.map(findingNotice),
    ...unready,
    ...silent.map(({ id, failure }) => notice("info", `Broker ${id} does not report`, failure)),
  ];
}
