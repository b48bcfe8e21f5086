// SPDX-License-Identifier: Apache-2.0
// Counts the records in ranges of offsets for a preview. Transaction markers and the gaps of compaction are no records.

import { call, groupBy } from "./api.js";
import { count, plural, sum } from "./format.js";

/** @typedef {import("./api.js").TopicPartition & {leader: number}} Partition */
/** @typedef {{records: number, isExact: boolean}} Count an upper bound unless it is exact */

const TIME_LIMIT_MS = 3000;
const RANGES_PER_CALL = 200;

/**
 * It never fails: the offsets that it has not read in time, or may not read, all count as records.
 * @param {[partition: Partition, offset: number, end: number][]} ranges
 * @returns {Promise<Count[]>}
 */
export async function countRecords(ranges) {
  const states = ranges.map(([{ topic, partition, leader }, offset, end]) => ({
    leader,
    left: { topic, partition, offset, end: Math.max(offset, end) },
    records: 0,
    hasFailed: false,
  }));
  let isOver = false;
  const counting = [...groupBy(states, ({ leader }) => leader)].map(async ([leader, led]) => {
    while (!isOver) {
      const some = led.filter(({ left, hasFailed }) => left.offset < left.end && !hasFailed).slice(0, RANGES_PER_CALL);
      if (some.length === 0) return;
      const results = await call("CountRecords", { partitions: some.map(({ left }) => left) }, leader);
      for (const [at, state] of some.entries()) {
        state.records += results[at].records;
        state.left.offset = results[at].next;
        state.hasFailed = results[at].hasFailed;
      }
    }
  });
  await Promise.race([Promise.allSettled(counting), new Promise((resolve) => setTimeout(resolve, TIME_LIMIT_MS))]);
  isOver = true;
  return states.map(({ left, records }) => ({
    records: records + left.end - left.offset,
    isExact: left.offset === left.end,
  }));
}

/**
 * @param {Count[]} counts
 * @returns {Count}
 */
export function totalCount(counts) {
  return { records: sum(counts.map(({ records }) => records)), isExact: counts.every(({ isExact }) => isExact) };
}

/**
 * "9 records", or "at most 12 records".
 * @param {Count[]} counts
 */
export function recordsText(counts) {
  const { records, isExact } = totalCount(counts);
  return `${isExact ? "" : "at most "}${plural(records, "record")}`;
}

/** @param {Count} one */
export function countCell({ records, isExact }) {
  return `${isExact ? "" : "≤ "}${count(records)}`;
}
