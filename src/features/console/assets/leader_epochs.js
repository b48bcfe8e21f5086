// SPDX-License-Identifier: Apache-2.0
// LeaderEpochs: tells a reader where the log of a new leader departs from the one that it has read (KIP-320). The ends of
// the logs cannot tell, because a truncated log may have grown again.

import { call, chunks, groupBy, unlessUnsupported } from "./api.js";

/** @typedef {import("./api.js").TopicPartition & {leader: number, epoch: number}} Partition */

const MAX_ENDS = 20;

export class LeaderEpochs {
  /** @type {Map<number, number>} by partition, the epoch in which the reader's position holds */
  #epochs;
  /** @type {Map<number, {epoch: number, end: number}[]>} where earlier epochs end in the log that was read */
  #ends = new Map();

  /** @param {Map<number, number>} epochs */
  constructor(epochs) {
    this.#epochs = new Map(epochs);
  }

  /**
   * Asks the new leaders, and returns the partitions whose positions hold. Read those only in `currentLeaderEpoch`.
   * @template {Partition} P
   * @param {P[]} partitions
   * @param {(partition: number, end: number) => void} onNewLeader both logs are the same before `end`
   */
  async follow(partitions, onNewLeader) {
    for (const { partition, epoch } of partitions) if (!this.#epochs.has(partition)) this.#epochs.set(partition, epoch);
    const moved = partitions.filter((one) => one.leader >= 0 && one.epoch > Number(this.#epochs.get(one.partition)));
    const asking = [...groupBy(moved, ({ leader }) => leader).values()].map(async (led) => {
      for (const some of chunks(led, 600)) await this.#ask(some, onNewLeader);
    });
    for (const result of await Promise.allSettled(asking))
      if (result.status === "rejected" && result.reason.isNoResponse !== false) throw result.reason;
    return partitions
      .filter(({ partition, epoch }) => epoch === this.#epochs.get(partition))
      .map((one) => ({ ...one, currentLeaderEpoch: one.epoch }));
  }

  /**
   * @param {Partition[]} moved of one leader
   * @param {(partition: number, end: number) => void} onNewLeader
   */
  async #ask(moved, onNewLeader) {
    const [{ topic, leader }] = moved;
    const partitions = moved.map(({ partition, epoch }) => ({
      partition,
      currentLeaderEpoch: epoch,
      leaderEpoch: this.#epochs.get(partition),
    }));
    const request = { replicaId: -1, topics: [{ topic, partitions }] };
    const response = await call("OffsetForLeaderEpoch", request, leader).catch(unlessUnsupported);
    for (const [at, { partition, epoch: current }] of moved.entries()) {
      const { errorCode, leaderEpoch: epoch, endOffset = -1 } = response?.topics[0].partitions[at] ?? {};
      if (errorCode) continue;
      this.#epochs.set(partition, current);
      if (endOffset < 0) continue;
      // The new leader may have more records of an old epoch than the last one had.
      const known = this.#ends.get(partition) ?? [];
      const end = Math.min(endOffset, ...known.filter((one) => one.epoch >= epoch).map((one) => one.end));
      const earlier = known.filter((one) => one.epoch < epoch).slice(-MAX_ENDS);
      this.#ends.set(partition, [...earlier, { epoch, end: endOffset }]);
      onNewLeader(partition, end);
    }
  }
}
