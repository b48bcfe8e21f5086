// SPDX-License-Identifier: Apache-2.0
// Scan: finds the newest or the oldest records of a topic that match a search. It merges the partitions by timestamp, and
// reads more only from those that could still have one of the wanted records.

import { ApiError, call, chunks, groupBy, keyOf } from "./api.js";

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
const NO_LEADER = "it has no reachable leader";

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
  /** @type {Map<string, number>} */
  #ends = new Map();

  /** @param {Query} query */
  constructor(query) {
    this.query = query;
    this.isSearch = query.search !== "" || query.conditions.length > 0;
    this.direction = query.from === "newest" ? -1 : 1;
  }

  /** @param {import("./api.js").Cluster} cluster */
  async #partitions(cluster) {
    const { topic, partition } = this.query;
    return (await cluster.partitions([topic])).filter((one) => partition === undefined || one.partition === partition);
  }

  /** @param {import("./api.js").Cluster} cluster */
  async open(cluster) {
    const { from, position, isCommitted } = this.query;
    const partitions = await this.#partitions(cluster);
    const starts = await cluster.offsets(partitions, from === "time" ? Math.max(position, 0) : -2);
    this.#ends = await cluster.offsets(partitions, -1, isCommitted);
    const window = Math.max(4, Math.ceil(64 / partitions.length));
    this.#cursors = partitions.flatMap((where) => {
      const [first, end] = [starts.get(keyOf(where)), this.#ends.get(keyOf(where))];
      if (first === undefined || end === undefined) this.errors.set(where.partition, NO_LEADER);
      if (first === undefined || end === undefined || first < 0) return [];
      return [{ ...where, start: from === "offset" ? Math.max(first, position) : first, end, window }];
    });
    // An empty topic also shows whether the user may read records here.
    if (this.isExhausted()) await call("Records", { topic: this.query.topic, partitions: [] });
  }

  isExhausted() {
    return this.#cursors.every(({ start, end }) => start >= end);
  }

  /**
   * Reads until the first `wanted` records are certain, or for some seconds. Returns whether they are.
   * @param {number} wanted
   * @param {() => void} onProgress
   */
  async fill(wanted, onProgress) {
    for (const deadline = Date.now() + 10_000; !this.isCancelled && Date.now() < deadline; onProgress()) {
      const last = this.records[wanted - 1]?.timestamp;
      const mayHaveMore = (/** @type {Cursor} */ { start, end, edge }) =>
        start < end && (last === undefined || edge === undefined || (edge - last) * this.direction < 0);
      const cursors = this.#cursors.filter(mayHaveMore);
      if (cursors.length === 0) return true;
      const found = this.records.length;
      await this.#read(cursors);
      const growth = this.records.length - found < wanted ? 4 : 1;
      for (const cursor of cursors) cursor.window = Math.min(cursor.window * growth, MAX_WINDOW);
    }
    return false;
  }

  /**
   * Reads what was written since the last call, and keeps the newest `kept` records.
   * @param {import("./api.js").Cluster} cluster
   * @param {number} kept
   */
  async follow(cluster, kept) {
    const partitions = await this.#partitions(cluster);
    const ends = await cluster.offsets(partitions, -1, this.query.isCommitted);
    const window = this.isSearch ? MAX_WINDOW : kept;
    const cursors = partitions.map((where) => {
      const known = this.#ends.get(keyOf(where));
      const end = ends.get(keyOf(where)) ?? known ?? 0;
      return { ...where, start: known ?? Math.max(0, end - 1), end, window };
    });
    for (const [key, end] of ends) this.#ends.set(key, end);
    this.errors = new Map(partitions.filter((one) => !ends.has(keyOf(one))).map((one) => [one.partition, NO_LEADER]));
    await this.#read(cursors.filter(({ start, end }) => start < end));
    this.records.splice(kept);
    await this.#refreshOpen(partitions);
    return cursors.reduce((skipped, { start, end }) => skipped + Math.max(0, end - start), 0);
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

  /**
   * Reads the next window of each cursor.
   * @param {Cursor[]} cursors
   */
  async #read(cursors) {
    const byLeader = [...groupBy(cursors, ({ leader }) => leader)];
    await Promise.all(
      byLeader.map(async ([leader, led]) => {
        for (const some of chunks(led, 200)) await this.#readWindows(leader, some);
      }),
    );
    this.records.sort(
      (a, b) =>
        this.direction *
        (this.#isOnePartition()
          ? a.offset - b.offset
          : a.timestamp - b.timestamp || a.offset - b.offset || a.partition - b.partition),
    );
  }

  /** One partition is shown in the order of its offsets, whatever its timestamps are. */
  #isOnePartition() {
    return this.#ends.size === 1;
  }

  /**
   * @param {number} leader
   * @param {Cursor[]} cursors
   */
  async #readWindows(leader, cursors) {
    const { topic, search, conditions, isCommitted } = this.query;
    const isForward = this.direction > 0;
    let windows = cursors.map((cursor) => {
      const length = Math.min(cursor.window, cursor.end - cursor.start);
      const offset = isForward ? cursor.start : cursor.end - length;
      if (isForward) cursor.start += length;
      else cursor.end -= length;
      return { cursor, offset, end: offset + length, hasEdge: false };
    });
    while (windows.length && !this.isCancelled) {
      const partitions = windows.map(({ cursor, offset, end }) => ({ partition: cursor.partition, offset, end }));
      const params = {
        topic,
        search,
        conditions,
        partitions,
        isolation: isCommitted ? "read_committed" : "read_uncommitted",
      };
      const result = await call("Records", params, leader);
      if (conditions.length && result.partitions[0].unreadable === undefined)
        throw new ApiError(`Broker ${leader} runs a version without JSON filters.`);
      this.records = this.records.concat(result.records);
      let hasAdvanced = false;
      windows = windows.filter((window, at) => {
        const { next, scanned, unreadable = 0, firstTimestamp, lastTimestamp, error } = result.partitions[at];
        hasAdvanced ||= next > window.offset || error !== "";
        this.scanned += scanned;
        this.unreadable += unreadable;
        if (scanned && (isForward || !window.hasEdge)) window.cursor.edge = isForward ? lastTimestamp : firstTimestamp;
        if (this.#isOnePartition()) window.cursor.edge = this.direction * Number.POSITIVE_INFINITY;
        window.hasEdge ||= scanned > 0;
        window.offset = next;
        if (!error) return next < window.end;
        this.errors.set(window.cursor.partition, error);
        window.cursor.start = window.cursor.end;
        return false;
      });
      if (!hasAdvanced) throw new ApiError(`Broker ${leader} returned no records. Try again.`);
    }
  }
}
