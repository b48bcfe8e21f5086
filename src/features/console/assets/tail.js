// SPDX-License-Identifier: Apache-2.0
// Tail: follows the records of a topic as they arrive, by offset. Timestamps only order what arrives in one step.
//
// Invariant: each record behind a partition's position counts once, as shown, skipped or not matching. A position moves
// only together with those counts, so a request that fails delays its records and loses none.

import { call, groupBy, keyOf } from "./api.js";
import { sum } from "./format.js";
import { LeaderEpochs } from "./leader_epochs.js";
import { checkReadable, NO_LEADER, partitionsOf, readRanges } from "./ranges.js";

/** @typedef {import("./scan.js").KafkaRecord} KafkaRecord */
/** @typedef {{partition: number, leader: number, currentLeaderEpoch: number, from: number, end: number}} Arrival the offsets [from, end) are new */

const KEPT = 100;
/** Of all partitions in one step. It is above KEPT, because markers take offsets too. */
const MAX_OFFSETS = 400;
const MAX_SEARCHED_OFFSETS = 20_000;
const MAX_READS = 20;
const MAX_COUNTING_READS = 8;

/**
 * The newest records of each partition in turn, so that no partition hides another. The last to arrive comes first.
 * @param {KafkaRecord[][]} lists one for each partition, by offset
 */
function newestOf(lists) {
  const ranked = lists.flatMap((records) => {
    let time = Number.NEGATIVE_INFINITY;
    return records.slice(-KEPT).map((record, at, { length }) => {
      time = Math.max(time, record.timestamp);
      return { record, time, rank: length - at };
    });
  });
  const chosen = ranked.sort((a, b) => a.rank - b.rank).slice(0, KEPT);
  return chosen.sort((a, b) => b.time - a.time || a.rank - b.rank).map(({ record }) => record);
}

export class Tail {
  shown = 0;
  skipped = 0;
  unmatched = 0;
  unreadable = 0;
  /** False once a count rests on offsets instead of records. */
  isExact = true;
  isStopped = false;
  /** @type {Map<number, string>} by partition */
  errors = new Map();
  /** @type {Map<number, number>} the offset to which a partition was last truncated */
  truncations = new Map();
  /** @type {Map<number, number | undefined>} by partition; undefined if it has been offline from the start */
  #positions;
  #epochs;

  /**
   * @param {import("./scan.js").Scan} scan the tail begins where that ends, or at offset 0 if that has not begun
   * @param {KafkaRecord[]} records those that are already in view
   */
  constructor({ query, isSearch, ends, epochs }, records) {
    this.query = query;
    this.isSearch = isSearch;
    this.records = records;
    this.#positions = new Map(ends);
    this.#epochs = new LeaderEpochs(epochs);
  }

  /**
   * Takes in what has arrived since the last call.
   * @param {import("./api.js").Cluster} cluster
   */
  async follow(cluster) {
    const partitions = await partitionsOf(this.query);
    /** @type {Map<number, string>} */
    const errors = new Map();
    const arrivals = await this.#findArrivals(cluster, partitions, errors);
    const readings = await this.#read(arrivals);
    if (this.isStopped) return;
    const received = readings.filter(({ failure, error }) => !failure && !error);
    const records = newestOf(received.map((one) => one.records));
    this.records = [...records, ...this.records].slice(0, KEPT);
    this.shown += records.length;
    this.skipped -= records.length;
    for (const { partition, next, records: matches, scanned, unreadable, passed, isExact } of received) {
      this.#positions.set(partition, next);
      this.skipped += passed + matches.length;
      this.unmatched += scanned - matches.length;
      this.unreadable += unreadable;
      this.isExact &&= isExact;
    }
    for (const { partition, failure, error = failure?.message } of readings) if (error) errors.set(partition, error);
    this.errors = errors;
    const fatal = readings.find(({ failure }) => failure?.isDenied || failure?.isNoResponse)?.failure;
    if (fatal) throw fatal;
    if (readings.length === 0) await checkReadable(this.query);
    await this.#refreshOpen(partitions);
  }

  /**
   * @param {import("./api.js").Cluster} cluster
   * @param {Awaited<ReturnType<typeof partitionsOf>>} partitions
   * @param {Map<number, string>} errors gets those whose end is not known
   * @returns {Promise<(Arrival & {start: number})[]>} `start` is the first offset that can still be read
   */
  async #findArrivals(cluster, partitions, errors) {
    const current = await this.#epochs.follow(partitions, (partition, end) => {
      if (end < (this.#positions.get(partition) ?? 0)) this.#goBack(partition, end);
    });
    const ends = await cluster.offsets(current, -1, this.query.isCommitted);
    // The last read may have failed because its records were deleted.
    const failed = partitions.filter(({ partition }) => this.errors.has(partition));
    const starts = await cluster.offsets(failed, -2);
    return partitions.flatMap((where) => {
      const { partition, leader, epoch: currentLeaderEpoch } = where;
      const end = ends.get(keyOf(where));
      if (end === undefined) {
        errors.set(partition, NO_LEADER);
        return [];
      }
      const from = this.#positions.has(partition) ? this.#positions.get(partition) : 0;
      if (from !== undefined && from <= end)
        return from < end
          ? { partition, leader, currentLeaderEpoch, from, end, start: starts.get(keyOf(where)) ?? 0 }
          : [];
      this.#goBack(partition, end);
      return [];
    });
  }

  /**
   * The partition's log was truncated, or its earlier end is unknown. Either way, records may have come unseen.
   * @param {number} partition
   * @param {number} end
   */
  #goBack(partition, end) {
    if (this.#positions.get(partition) !== undefined) this.truncations.set(partition, end);
    this.#positions.set(partition, end);
    this.isExact = false;
    this.records = this.records.filter((record) => record.partition !== partition || record.offset < end);
  }

  /**
   * Reads the newest offsets of each arrival, and counts the records that it has `passed` to get there.
   * @param {(Arrival & {start: number})[]} arrivals
   */
  async #read(arrivals) {
    const offsetsWith = (/** @type {number} */ max) => sum(arrivals.map(({ from, end }) => Math.min(end - from, max)));
    let window = this.isSearch ? MAX_SEARCHED_OFFSETS : MAX_OFFSETS;
    while (!this.isSearch && window > 4 && offsetsWith(window) > MAX_OFFSETS) window = Math.ceil(window / 2);
    const ranges = arrivals.map((one) => ({
      ...one,
      offset: Math.min(Math.max(one.from, one.start, one.end - window), one.end),
    }));
    const upTo = (/** @type {number} */ max) => (/** @type {number} */ requests) => requests < max && !this.isStopped;
    const readings = await readRanges(this.query, ranges, upTo(MAX_READS));
    // Counting reads the batches, so it ends for good on a topic that is too fast for it.
    const gaps = ranges.map((one) => ({ ...one, offset: one.from, end: one.offset }));
    const counts = await readRanges(this.query, gaps, upTo(this.isExact ? MAX_COUNTING_READS : 0), { onlyCount: true });
    return readings.map((reading, at) => {
      const { scanned, next, end, failure } = counts[at];
      return { ...reading, failure: reading.failure ?? failure, passed: scanned + end - next, isExact: next === end };
    });
  }

  /**
   * Finds out which of the transactions that were open have ended.
   * @param {{partition: number, leader: number}[]} partitions
   */
  async #refreshOpen(partitions) {
    const leaders = new Map(partitions.map(({ partition, leader }) => [partition, leader]));
    const open = this.records.filter(
      ({ transaction, partition }) => transaction === "open" && !this.errors.has(partition),
    );
    for (const [leader, records] of groupBy(open, ({ partition }) => leaders.get(partition))) {
      const ranges = records.map(({ partition, offset }) => ({ partition, offset, end: offset + 1 }));
      const result = await call("Records", { topic: this.query.topic, partitions: ranges, maxFieldBytes: 0 }, leader);
      for (const { partition, offset, transaction } of result.records) {
        const shown = records.find((record) => record.partition === partition && record.offset === offset);
        if (shown) shown.transaction = transaction;
      }
    }
  }
}
