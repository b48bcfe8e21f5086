// SPDX-License-Identifier: Apache-2.0
// Scan: finds the newest or the oldest records of a topic that match a search. It merges the partitions by timestamp, and
// reads more only from those that could still have one of the wanted records.

import { keyOf } from "./api.js";
import { checkReadable, NO_LEADER, partitionsOf, readRanges } from "./ranges.js";

/** @typedef {import("./format.js").Field} Field */
/**
 * @typedef {object} KafkaRecord
 * @property {number} partition
 * @property {number} offset
 * @property {number} timestamp
 * @property {number} codec
 * @property {number} producerId
 * @property {boolean} transactional
 * @property {string} [transaction] open, aborted or committed
 * @property {Field} key
 * @property {Field} value
 * @property {number} headerCount
 * @property {[Field, Field][]} headers
 */
/**
 * @typedef {object} Query
 * @property {string} topic
 * @property {string} [topicId] once the topic has been found
 * @property {number} [partition]
 * @property {"newest" | "oldest" | "offset" | "time"} from
 * @property {number} position the offset or the time
 * @property {string} search
 * @property {object[]} conditions
 * @property {boolean} isCommitted
 */
/**
 * The offsets [start, end) of a partition are not read yet. `edge` is the timestamp at which reading stopped.
 * @typedef {{topic: string, partition: number, leader: number, start: number, end: number, window: number, edge?: number}} Cursor
 */

const MAX_WINDOW = 20_000;

export class Scan {
  /** @type {KafkaRecord[]} */
  records = [];
  scanned = 0;
  unreadable = 0;
  isCancelled = false;
  /** @type {Map<number, string>} by partition */
  errors = new Map();
  /** @type {Cursor[]} */
  #cursors = [];
  /** @type {Map<number, number | undefined> | undefined} by partition, once the scan has found them */
  ends;
  /** @type {Map<number, number>} the leader epochs in which it found them */
  epochs = new Map();

  /** @param {Query} query */
  constructor(query) {
    this.query = query;
    this.isSearch = query.search !== "" || query.conditions.length > 0;
    this.direction = query.from === "newest" ? -1 : 1;
  }

  /**
   * @param {import("./api.js").Cluster} cluster
   * @param {Awaited<ReturnType<typeof partitionsOf>>} partitions
   */
  async #open(cluster, partitions) {
    const { from, position, isCommitted } = this.query;
    const starts = await cluster.offsets(partitions, from === "time" ? Math.max(position, 0) : -2);
    const fenced = partitions.map((one) => ({ ...one, currentLeaderEpoch: one.epoch }));
    const ends = await cluster.offsets(fenced, -1, isCommitted);
    const window = Math.max(4, Math.ceil(64 / partitions.length));
    this.errors.clear();
    this.#cursors = partitions.flatMap((where) => {
      const [first, end] = [starts.get(keyOf(where)), ends.get(keyOf(where))];
      if (first === undefined || end === undefined) this.errors.set(where.partition, NO_LEADER);
      if (first === undefined || end === undefined || first < 0) return [];
      return [{ ...where, start: from === "offset" ? Math.max(first, position) : first, end, window }];
    });
    if (this.isExhausted()) await checkReadable(this.query);
    this.epochs = new Map(partitions.map(({ partition, epoch }) => [partition, epoch]));
    this.ends = new Map(partitions.map((where) => [where.partition, ends.get(keyOf(where))]));
  }

  isExhausted() {
    return this.#cursors.every(({ start, end }) => start >= end);
  }

  /**
   * Reads until the first `wanted` records are certain, or for some seconds. Returns whether they are. After a failure,
   * the next call reads what this one has not received.
   * @param {import("./api.js").Cluster} cluster
   * @param {number} wanted
   * @param {() => void} onProgress
   */
  async fill(cluster, wanted, onProgress) {
    const partitions = await partitionsOf(this.query);
    if (!this.ends) await this.#open(cluster, partitions);
    const leaders = new Map(partitions.map(({ partition, leader }) => [partition, leader]));
    for (const cursor of this.#cursors) cursor.leader = leaders.get(cursor.partition) ?? cursor.leader;
    for (const deadline = Date.now() + 10_000; !this.isCancelled; onProgress()) {
      const last = this.records[wanted - 1]?.timestamp;
      const mayHaveMore = (/** @type {Cursor} */ { start, end, edge }) =>
        start < end && (last === undefined || edge === undefined || (edge - last) * this.direction < 0);
      const cursors = this.#cursors.filter(mayHaveMore);
      if (cursors.length === 0) return true;
      if (Date.now() >= deadline) break;
      const found = this.records.length;
      await this.#read(cursors);
      const growth = this.records.length - found < wanted ? 4 : 1;
      for (const cursor of cursors) cursor.window = Math.min(cursor.window * growth, MAX_WINDOW);
    }
    return false;
  }

  /**
   * Reads the next window of each cursor.
   * @param {Cursor[]} cursors
   */
  async #read(cursors) {
    const isForward = this.direction > 0;
    // One partition is shown in the order of its offsets, whatever its timestamps are.
    const isOnePartition = this.ends?.size === 1;
    const ranges = cursors.map(({ partition, leader, start, end, window }) => {
      const offset = isForward ? start : Math.max(start, end - window);
      return { partition, leader, offset, end: Math.min(end, offset + window) };
    });
    const readings = await readRanges(this.query, ranges, () => !this.isCancelled);
    readings.forEach((reading, at) => {
      const cursor = cursors[at];
      const error = cursor.leader < 0 ? NO_LEADER : reading.error;
      if (reading.failure && !error) return;
      if (isForward) cursor.start = reading.end;
      else cursor.end = reading.offset;
      cursor.edge = (isForward ? reading.lastTimestamp : reading.firstTimestamp) ?? cursor.edge;
      if (isOnePartition) cursor.edge = this.direction * Number.POSITIVE_INFINITY;
      this.records = this.records.concat(reading.records);
      this.scanned += reading.scanned;
      this.unreadable += reading.unreadable;
      if (!error) return;
      this.errors.set(cursor.partition, error);
      cursor.start = cursor.end;
    });
    this.records.sort(
      (a, b) =>
        this.direction *
        ((isOnePartition ? 0 : a.timestamp - b.timestamp) || a.offset - b.offset || a.partition - b.partition),
    );
    const failed = readings.find(({ failure, leader }) => failure && leader >= 0);
    if (!failed?.failure) return;
    if (!failed.failure.isNoResponse) await partitionsOf(this.query); // It throws if the cause is a new topic.
    throw failed.failure;
  }
}
