// SPDX-License-Identifier: Apache-2.0
// What a new value of a retention setting deletes, in one topic or in all topics that follow a broker's default.

import { Cluster, call, groupBy, keyOf } from "./api.js";
import { bytes, capitalized, count, milliseconds, plural, sum } from "./format.js";
import { countRecords, recordsText } from "./record_count.js";
import { notice } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {{maxAge: number, maxBytes: number, compacts: boolean}} Retention Infinity stands for no limit */
/** @typedef {{name: string, before: Retention, after: Retention}} TopicChange */
/** @typedef {{notice: HTMLElement, losses: string[]}} Finding `losses` has a key for each rule and topic that loses records */
/** @typedef {{resourceType: number, resourceName: string}} Resource */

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
 * @param {string[]} losses
 * @returns {Finding}
 */
export function loss(title, details, losses = [title]) {
  return { notice: notice("warn", capitalized(title), details), losses };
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
  const isKnown = new Set(known);
  const silent = all.filter((one) => !isKnown.has(one));
  const others = silent.length > 0 ? `, and those of ${plural(silent.length, "partition")} without a response,` : "";
  const holding = [...known.filter((_, at) => counts[at].records > 0), ...silent];
  return { text: recordsText(counts) + others, topics: [...new Set(holding.map(({ topic }) => topic))] };
}

/**
 * @param {number} maxAge
 * @param {string[]} topics
 * @returns {Promise<Finding>}
 */
async function lossByAge(maxAge, topics) {
  const old = await countBefore(topics, Math.max(Date.now() - maxAge, 0));
  const rule = `From now on, records are deleted once they are older than ${milliseconds(maxAge)}.`;
  if (old.topics.length === 0) return { notice: notice("info", "No record is that old yet", rule), losses: [] };
  return loss(
    `${old.text} of ${topicsText(old.topics)} will be lost for good`,
    `${rule} Those that share a segment with newer ones go later. Groups that have not read them yet never will.`,
    old.topics.map((topic) => `age ${topic}`),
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
  if (large.length === 0) return { notice: notice("info", "No partition is that large yet", rule), losses: [] };
  const names = [...new Set(large.map(({ name }) => name))];
  const { text } = await countBefore(names, -1);
  return loss(
    `Up to ${bytes(sum(large.map(({ excess }) => excess)))} in ${plural(large.length, "partition")} will be lost for good`,
    `They are the oldest of the ${text} of ${topicsText(names)}. ${rule}`,
    names.map((topic) => `size ${topic}`),
  );
}

/**
 * @param {string[]} topics
 * @returns {Promise<Finding>}
 */
async function lossByCompaction(topics) {
  const all = await countBefore(topics, -1);
  const rule = "Compaction keeps only the newest record of each key, and none without a key.";
  if (all.topics.length === 0)
    return { notice: notice("info", "There are no records to compact yet", rule), losses: [] };
  return loss(
    `Of ${all.text} of ${topicsText(all.topics)}, the replaced ones will be lost for good`,
    rule,
    all.topics.map((topic) => `compaction ${topic}`),
  );
}

/**
 * The retention setting of topics that this setting is, or is the default of.
 * @param {Resource} resource
 * @param {string} setting
 * @returns {string | undefined}
 */
export function retentionKey(resource, setting) {
  return KEYS[retentionSettings(resource).indexOf(setting)];
}

/**
 * The settings of this resource that decide together what is deleted.
 * @param {Resource} resource
 */
export function retentionSettings({ resourceType }) {
  return KEYS.map((one) => (resourceType === TOPIC ? one : `log.${one}`));
}

/**
 * @param {TopicChange[]} changes a topic has one for each broker
 * @returns {Promise<Finding[]>}
 */
function findingsOf(changes) {
  const sooner = groupBy(
    changes.filter(({ before, after }) => after.maxAge < before.maxAge),
    ({ after }) => after.maxAge,
  );
  const shrunk = changes.filter(({ before, after }) => after.maxBytes < before.maxBytes);
  const smallest = [...groupBy(shrunk, ({ name }) => name).values()].map(
    (some) => some.toSorted((a, b) => a.after.maxBytes - b.after.maxBytes)[0],
  );
  const compacted = changes.filter(({ before, after }) => after.compacts && !before.compacts);
  const namesOf = (/** @type {TopicChange[]} */ some) => [...new Set(some.map(({ name }) => name))];
  return Promise.all([
    ...[...sooner].map(([maxAge, some]) => lossByAge(maxAge, namesOf(some))),
    ...(smallest.length > 0 ? [lossBySize(smallest)] : []),
    ...(compacted.length > 0 ? [lossByCompaction(namesOf(compacted))] : []),
  ]);
}

/**
 * What is lost, and the values that this follows from, by "SETTING of TOPIC on broker ID".
 * @param {Resource} resource a topic or a broker
 * @param {string} key from `retentionKey`
 * @param {{node: number, value: string}[]} brokers with the value that will be in effect on each
 * @returns {Promise<{findings: Finding[], grounds: Map<string, string>}>}
 */
export async function retentionOutlook({ resourceType, resourceName }, key, brokers) {
  const isTopic = resourceType === TOPIC;
  /** @type {string[]} */
  const names = isTopic ? [resourceName] : (await call("Topics")).map((/** @type {string[]} */ [name]) => name);
  const unexamined = loss(
    "Records may be lost for good",
    isTopic
      ? "A broker did not describe the topic's settings."
      : `This applies to every topic without its own ${key}. They are too many to examine, a broker did not respond, or you may not see their settings.`,
  );
  /** @type {Map<string, string>} */
  const grounds = new Map();
  if (names.length > MAX_TOPICS) return { findings: [unexamined], grounds };
  const resources = names.map((name) => ({ resourceType: TOPIC, resourceName: name, configurationKeys: KEYS }));
  const cluster = new Cluster();
  const responses = await Promise.all(brokers.map(({ node }) => cluster.on(node, "DescribeConfigs", { resources })));
  const changes = brokers.flatMap(({ node, value }, at) => {
    /** @type {{errorCode: number, resourceName: string, configs: Message[]}[]} */
    const results = responses[at]?.results ?? [];
    return results.flatMap(({ errorCode, resourceName: name, configs }) => {
      if (errorCode || (!isTopic && configs.some((one) => one.name === key && one.configSource === FROM_TOPIC)))
        return [];
      const before = Object.fromEntries(configs.map((one) => [one.name, one.value]));
      const after = { ...before, [key]: value };
      for (const one of KEYS) grounds.set(`${one} of ${name} on broker ${node}`, `${before[one]} ${after[one]}`);
      return { name, before: retentionOf(before), after: retentionOf(after) };
    });
  });
  const isWhole = responses.every((one) => one?.results.every((/** @type {Message} */ { errorCode }) => !errorCode));
  return { findings: [...(await findingsOf(changes)), ...(isWhole ? [] : [unexamined])], grounds };
}
