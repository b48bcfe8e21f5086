// SPDX-License-Identifier: Apache-2.0
// What the nodes report about themselves, and what an operator should do about it.

import { call } from "./api.js";
import { h, link } from "./dom.js";
import { bytes, duration, plural, sum } from "./format.js";
import { notice } from "./widgets.js";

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
    /** @type {{id: number, rack: string, fenced: boolean, stopping: boolean, endpoints: string[]}[]} */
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
    try {
      return { ...broker, report: broker.id === local.id ? local : new NodeReport(await call("Node", {}, broker.id)) };
    } catch (error) {
      return { ...broker, failure: /** @type {Error} */ (error).message };
    }
  });
  return { local, brokers: await Promise.all(loading) };
}

/** @param {string} command */
function code(command) {
  return h("code", {}, command);
}

/**
 * @param {NodeReport} report
 * @returns {Generator<HTMLElement>}
 */
export function* nodeProblems(report) {
  const node = `Node ${report.id}`;
  if (!report.isReady) {
    const reasons = report.reasons.map((reason) => `${reason[0].toUpperCase()}${reason.slice(1)}. `);
    yield notice("warn", `${node} is not ready`, reasons, "Do not restart another node until this one is ready.");
  }
  for (const { directory, isOffline, size, free } of report.directories()) {
    if (isOffline) {
      yield notice("bad", `${node}: ${directory} has failed`, "Mount or replace the disk, and restart the node.");
    } else if (size && free !== undefined && free < size / 10) {
      const advice = "Shorten the retention of the largest topics, or move partitions. Never delete files by hand.";
      yield notice("warn", `${node}: only ${bytes(free)} are free for ${directory}`, advice);
    }
  }
  for (const { labels, value } of report.series("ottla_certificate_expiry_timestamp_seconds")) {
    const left = value - Date.now() / 1000;
    if (value === 0 || left > 14 * 86400) continue;
    const title = `${node}: the certificate of ${labels.listener} ${left > 0 ? `expires in ${duration(left)}` : "has expired"}`;
    yield notice(left > 0 ? "warn" : "bad", title, "Overwrite its file. New connections use it within seconds.");
  }
  const kinds = ["damaged_batches", "damaged_indexes", "damaged_states", "unreadable_files"];
  if (kinds.some((kind) => report.value(`ottla_storage_${kind}_total`))) {
    const advice = ["Follow its log lines that start with ", code("repair:"), ", and check the disk."];
    yield notice("warn", `${node} has found corrupt files since it started`, advice);
  }
}

/**
 * @param {NodeReport} local
 * @param {Broker[]} brokers
 * @returns {Generator<HTMLElement>}
 */
export function* clusterProblems(local, brokers) {
  if (local.value("ottla_controller_known") === 0) {
    yield notice(
      "bad",
      "There is no active controller",
      `Node ${local.id} cannot reach a majority of the controllers, so what it shows may be out of date. `,
      ["Start the missing controllers; ", code("ottla quorum describe"), " names them. Waiting loses no data."],
    );
  }
  const offline = local.value("ottla_cluster_offline_partitions");
  if (offline) {
    const advice = [". Start a broker that has their replicas. ", code("ottla topic elect-leaders --unclean")];
    const title = `${plural(offline, "partition")} without a leader`;
    yield notice(
      "bad",
      title,
      link("See the topics", "problem-topics"),
      advice,
      " is the last resort, and loses records.",
    );
  }
  const tooFew = sum(brokers.map(({ report }) => report?.value("ottla_under_min_isr_partitions") ?? 0));
  if (tooFew) {
    const advice = "Producers with acks=all get NOT_ENOUGH_REPLICAS there. Bring the missing replicas back.";
    yield notice("bad", `${plural(tooFew, "partition")} below min.insync.replicas`, advice);
  }
  for (const { id, fenced, failure } of brokers) {
    if (failure === undefined) continue;
    // Nothing can be drained without a controller.
    const ifGone = [" If it is gone for good, replace it, or run ", code(`ottla broker drain ${id}`), "."];
    const advice = fenced
      ? ["Read its log and start it again.", ...(local.value("ottla_controller_known") === 0 ? [] : ifGone)]
      : [failure, " If it is running, check its address with ", code("ottla doctor"), "."];
    yield notice(fenced ? "bad" : "warn", fenced ? `Broker ${id} is down` : `Broker ${id} does not report`, advice);
  }
  const behind = local.value("ottla_cluster_under_replicated_partitions");
  if (behind) {
    const advice = ". That is normal for a while after a restart. If it lasts, check the followers' network and disks.";
    yield notice(
      "warn",
      plural(behind, "under-replicated partition"),
      link("See the topics", "problem-topics"),
      advice,
    );
  }
  for (const report of new Set([local, ...brokers.map((broker) => broker.report)])) {
    if (report) yield* nodeProblems(report);
  }
}
