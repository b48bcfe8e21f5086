// SPDX-License-Identifier: Apache-2.0
// What a new value of a retention setting deletes, in one topic or in all topics that follow a broker's default.

import { Cluster, call, checked, groupBy, keyOf } from "./api.js";
import { bytes, capitalized, count, milliseconds, plural, sum } from "./format.js";
import { countRecords, recordsText, totalCount } from "./record_count.js";
import { notice } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {{maxAge: number, maxBytes: number, compacts: boolean}} Retention Infinity stands for no limit */
/** @typedef {{name: string, before: Retention, after: Retention}} TopicChange */
/** @typedef {{notice: HTMLElement, isLoss: boolean}} Finding */

const TOPIC = 2;
const FROM_TOPIC = 1;
const KEYS = ["retention.ms", "retention.bytes", "cleanup.policy"];
const MAX_TOPICS = 500;

/**
 * @param {Record<string, string>} values
 * @returns {Retention}
 */
function retentionOf(values) {
  const policy = values["cleanup.policy"];
  const limit = (/** @type {string} */ key) =>
    policy.includes("delete") && Number(values[key]) >= 0 ? Number(values[key]) : Infinity;
  return { maxAge: limit("retention.ms"), maxBytes: limit("retention.bytes"), compacts: policy.includes("compact") };
}

/**
 * @param {string} title
 * @param {string} details
 * @returns {Finding}
 */
function loss(title, details) {
  return { notice: notice("warn", capitalized(title), details), isLoss: true };
}

/** @param {string[]} names */
function topicsText(names) {
  const unique = [...new Set(names)];
  return `${unique.slice(0, 5).join(", ")}${unique.length > 5 ? ` and ${count(unique.length - 5)} more topics` : ""}`;
}

/**
 * Counts the records from the start of each partition to the offset for a timestamp.
 * @param {string[]} topics
 * @param {number} timestamp -1 for the end
 */
async function countBefore(topics, timestamp) {
  const cluster = new Cluster();
  const all = await cluster.partitions(topics);
  const [starts, ends, found] = await Promise.all([-2, -1, timestamp].map((time) => cluster.offsets(all, time)));
  const known = all.filter((one) => [starts, ends, found].every((offsets) => offsets.has(keyOf(one))));
  const counts = await countRecords(
    known.map((one) => {
      const [start = 0, end = 0, at = 0] = [starts, ends, found].map((offsets) => offsets.get(keyOf(one)));
      return [one, start, at < 0 ? end : Math.min(at, end)];
    }),
  );
  const silent = all.length - known.length;
  return {
    isAny: totalCount(counts).records + silent > 0,
    text: recordsText(counts) + (silent > 0 ? `, and those of ${plural(silent, "partition")} without a response,` : ""),
    topics: topicsText(known.filter((_, at) => counts[at].records > 0).map(({ topic }) => topic)) || topicsText(topics),
  };
}

/**
 * @param {number} maxAge
 * @param {string[]} topics
 * @returns {Promise<Finding>}
 */
async function lossByAge(maxAge, topics) {
  const old = await countBefore(topics, Math.max(Date.now() - maxAge, 0));
  const rule = `From now on, records are deleted once they are older than ${milliseconds(maxAge)}.`;
  if (!old.isAny) return { notice: notice("info", "No record is that old yet", rule), isLoss: false };
  return loss(
    `${old.text} of ${old.topics} will be lost for good`,
    `${rule} Those that share a segment with newer ones go later. Groups that have not read them yet never will.`,
  );
}

/**
 * @param {TopicChange[]} changes
 * @returns {Promise<Finding>}
 */
async function lossBySize(changes) {
  const cluster = new Cluster();
  /** @type {{name: string, excess: number}[]} */
  const large = [];
  for (const { name, after } of changes) {
    /** @type {number[][]} */
    const replicas = (await cluster.onAll("Replicas", { topic: name })).flatMap(({ result }) => result);
    for (const copies of groupBy(replicas, ([partition]) => partition).values()) {
      const size = Math.max(...copies.map(([, local, , , remote, pending]) => Math.max(local, remote + pending)));
      if (size >= after.maxBytes && size > 0) large.push({ name, excess: size - after.maxBytes });
    }
  }
  const rule = "From now on, a partition's oldest segments are deleted while it has more than its limit.";
  if (large.length === 0 && cluster.failures.size > 0) return loss("Records may be lost for good", rule);
  if (large.length === 0) return { notice: notice("info", "No partition is that large yet", rule), isLoss: false };
  const names = [...new Set(large.map(({ name }) => name))];
  const { text } = await countBefore(names, -1);
  return loss(
    `Up to ${bytes(sum(large.map(({ excess }) => excess)))} in ${plural(large.length, "partition")} will be lost for good`,
    `They are the oldest of the ${text} of ${topicsText(names)}. ${rule}`,
  );
}

/**
 * @param {string[]} topics
 * @returns {Promise<Finding>}
 */
async function lossByCompaction(topics) {
  const all = await countBefore(topics, -1);
  const rule = "Compaction keeps only the newest record of each key, and none without a key.";
  if (!all.isAny) return { notice: notice("info", "There are no records to compact yet", rule), isLoss: false };
  return loss(`Of ${all.text} of ${all.topics}, the replaced ones will be lost for good`, rule);
}

/**
 * @param {{resourceType: number, resourceName: string}} resource a topic or a broker
 * @param {string} setting
 * @param {string} value the one that will be in effect
 * @param {number} [node] the broker whose settings are shown
 * @returns {Promise<Finding[]>}
 */
export async function retentionFindings({ resourceType, resourceName }, setting, value, node) {
  const isTopic = resourceType === TOPIC;
  const key = KEYS.find((one) => setting === (isTopic ? one : `log.${one}`));
  if (!key) return [];
  /** @type {string[]} */
  const names = isTopic ? [resourceName] : (await call("Topics")).map((/** @type {string[]} */ [name]) => name);
  const unexamined = loss(
    "Records may be lost for good",
    `This applies to every topic without its own ${key}. They are too many to examine, or you may not see their settings.`,
  );
  if (names.length > MAX_TOPICS) return [unexamined];
  const resources = names.map((name) => ({ resourceType: TOPIC, resourceName: name, configurationKeys: KEYS }));
  /** @type {{results: {errorCode: number, resourceName: string, configs: Message[]}[]}} */
  const { results } = await call("DescribeConfigs", { resources }, node);
  if (isTopic) checked(results[0]);
  const changes = results.flatMap(({ errorCode, resourceName: name, configs }) => {
    if (errorCode || (!isTopic && configs.some((one) => one.name === key && one.configSource === FROM_TOPIC)))
      return [];
    const values = Object.fromEntries(configs.map((one) => [one.name, one.value]));
    return { name, before: retentionOf(values), after: retentionOf({ ...values, [key]: value }) };
  });
  const sooner = groupBy(
    changes.filter(({ before, after }) => after.maxAge < before.maxAge),
    ({ after }) => after.maxAge,
  );
  const smaller = changes.filter(({ before, after }) => after.maxBytes < before.maxBytes);
  const compacted = changes.filter(({ before, after }) => after.compacts && !before.compacts);
  const namesOf = (/** @type {TopicChange[]} */ some) => some.map(({ name }) => name);
  return Promise.all([
    ...[...sooner].map(([maxAge, some]) => lossByAge(maxAge, namesOf(some))),
    ...(smaller.length > 0 ? [lossBySize(smaller)] : []),
    ...(compacted.length > 0 ? [lossByCompaction(namesOf(compacted))] : []),
    ...(results.some(({ errorCode }) => errorCode) ? [unexamined] : []),
  ]);
}
