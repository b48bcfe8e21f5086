// SPDX-License-Identifier: Apache-2.0
// Reads ranges of offsets from the partitions' leaders. The result says how far each one got, so that a caller moves its
// position only past what it has received.
//
// Invariant: a query reads only the topic whose id it saw first. Its offsets mean nothing in a new topic of that name.

import { ApiError, call, chunks, groupBy, partitionsOf as partitionsIn } from "./api.js";

/** @typedef {import("./scan.js").Query} Query */
/** @typedef {{partition: number, leader: number, offset: number, end: number, currentLeaderEpoch?: number}} Range */
/**
 * @typedef {object} Reading
 * @property {number} next the first offset that is not read
 * @property {import("./scan.js").KafkaRecord[]} records those that match, by offset
 * @property {number} scanned
 * @property {number} unreadable
 * @property {number} [firstTimestamp]
 * @property {number} [lastTimestamp]
 * @property {string} [error] of the partition
 * @property {ApiError} [failure] of the request
 */

export const NO_LEADER = "it has no reachable leader";

export class TopicRecreated extends Error {}

/**
 * Sets the query's topic id the first time, and throws TopicRecreated if the topic has another one later.
 * @param {Query} query
 */
export async function partitionsOf(query) {
  const [topic] = (await call("Metadata", { topics: [{ name: query.topic }] })).topics;
  if (!topic?.partitions.length) return [];
  query.topicId ??= topic.topicId;
  if (query.topicId !== topic.topicId) throw new TopicRecreated();
  return partitionsIn(topic).filter(({ partition }) => query.partition === undefined || partition === query.partition);
}

/**
 * Throws if the topic does not exist, or the user may not read it.
 * @param {Query} query
 */
export function checkReadable({ topic }) {
  return call("Records", { topic, partitions: [] });
}

/**
 * One request, which advances at least one of the ranges.
 * @param {Query} query
 * @param {(Range & Reading)[]} readings of one leader
 * @param {object} options more parameters of the call
 */
async function advance({ topic, topicId, search, conditions, isCommitted }, readings, options) {
  const [{ leader }] = readings;
  const partitions = readings.map(({ partition, next, end, currentLeaderEpoch }) => ({
    partition,
    offset: next,
    end,
    currentLeaderEpoch,
  }));
  const isolation = isCommitted ? "read_committed" : "read_uncommitted";
  const previewed = [{ topic, id: topicId }]; // The leader refuses the call if its topic has another id.
  const params = { topic, previewed, search, conditions, partitions, isolation, ...options };
  const result = await call("Records", params, leader);
  if (conditions.length && result.partitions[0].unreadable === undefined)
    throw new ApiError(`Broker ${leader} runs a version without JSON filters.`);
  if (readings.every(({ next }, at) => result.partitions[at].next <= next && !result.partitions[at].error))
    throw new ApiError(`Broker ${leader} returned no records. Try again.`);
  const records = groupBy(result.records, (/** @type {import("./scan.js").KafkaRecord} */ one) => one.partition);
  readings.forEach((reading, at) => {
    const { next, scanned, unreadable = 0, firstTimestamp, lastTimestamp, error } = result.partitions[at];
    reading.records = reading.records.concat(records.get(reading.partition) ?? []);
    reading.next = Math.min(next, reading.end);
    reading.scanned += scanned;
    reading.unreadable += unreadable;
    reading.error = error || undefined;
    if (scanned === 0) return;
    reading.firstTimestamp ??= firstTimestamp;
    reading.lastTimestamp = lastTimestamp;
  });
}

/**
 * @template {Range} R
 * @param {Query} query
 * @param {R[]} ranges at most one for each partition
 * @param {(requests: number) => boolean} mayContinue after so many requests for the same ranges
 * @param {object} options more parameters of the call
 * @returns {Promise<(R & Reading)[]>}
 */
export async function readRanges(query, ranges, mayContinue, options = {}) {
  /** @type {(R & Reading)[]} */
  const readings = ranges.map((range) => ({ ...range, next: range.offset, records: [], scanned: 0, unreadable: 0 }));
  const unfinished = (/** @type {typeof readings} */ some) =>
    some.filter(({ next, end, error }) => next < end && !error);
  const reads = [...groupBy(readings, ({ leader }) => leader).values()].map(async (led) => {
    try {
      for (const some of chunks(led, 200)) {
        for (let requests = 0; unfinished(some).length > 0 && mayContinue(requests); ++requests)
          await advance(query, unfinished(some), options);
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      for (const reading of unfinished(led)) reading.failure = error;
    }
  });
  await Promise.all(reads);
  return readings;
}
