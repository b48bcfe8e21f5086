// SPDX-License-Identifier: Apache-2.0
// The dialogs that reset a group's offsets and delete records. Both turn a position into one offset for each partition,
// show those, and then send exactly those: a record that arrives after the preview is neither skipped nor deleted.

import { ApiError, byTopic, Cluster, call, checked, chunks, groupBy, keyOf } from "./api.js";
import { h } from "./dom.js";
import { count, plural, sum, time, timeInSeconds } from "./format.js";
import { choosePartitions, InputError, parseInteger, parseTime } from "./input.js";
import { loadGroup } from "./lag.js";
import { numbers, Table, texts } from "./table.js";
import { field, notice, openChange, select, typedName } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./api.js").TopicPartition & {leader: number, committed?: number}} Partition */
/** @typedef {Partition & {start: number, end: number, wanted: number, offset: number}} Target `offset` is within the log */
/** @typedef {import("./table.js").Column<Target>} Column */

const POLICY_VIOLATION = 44;

/** The fields that choose partitions and a position in them. */
class PositionForm {
  #partitions = h("input", { placeholder: "All, or a list like 0, 2, 5-7" });
  #inputs = {
    offset: h("input", { inputmode: "numeric" }),
    time: h("input", { placeholder: timeInSeconds(Date.now()) }),
    shift: h("input", { placeholder: "-100 goes back" }),
  };

  /**
   * @param {string} label
   * @param {[kind: "start" | "end" | "offset" | "time" | "shift", label: string][]} kinds
   */
  constructor(label, kinds) {
    this.kind = select(kinds);
    const values = {
      offset: field("Offset", this.#inputs.offset),
      time: field("Time", this.#inputs.time),
      shift: field("Records", this.#inputs.shift),
    };
    const update = () => {
      for (const [kind, element] of Object.entries(values)) element.hidden = kind !== this.kind.value;
    };
    this.kind.addEventListener("change", update);
    update();
    this.fields = [field("Partitions", this.#partitions), field(label, this.kind), ...Object.values(values)];
  }

  /** The time as it was understood, if one is chosen. */
  note() {
    return (
      this.kind.value === "time" &&
      h("p", "muted", `By the first record at or after ${time(parseTime(this.#inputs.time.value))}.`)
    );
  }

  /**
   * @param {Cluster} cluster
   * @param {Partition[]} all
   * @returns {Promise<Target[]>}
   */
  async resolve(cluster, all) {
    const kind = this.kind.value;
    const partitions = choosePartitions(this.#partitions.value, all);
    const starts = await cluster.offsets(partitions, -2);
    const ends = await cluster.offsets(partitions, -1);
    const found =
      kind === "time"
        ? await cluster.offsets(partitions, parseTime(this.#inputs.time.value))
        : kind === "start"
          ? starts
          : ends;
    return partitions.map((one) => {
      const [start, end, at] = [starts, ends, found].map((offsets) => offsets.get(keyOf(one)));
      if (start === undefined || end === undefined || at === undefined)
        throw new ApiError(
          `Partition ${keyOf(one)} has no leader that responds. Choose the others, or try again later.`,
        );
      let wanted = at < 0 ? end : Math.min(at, end);
      if (kind === "offset") wanted = parseInteger(this.#inputs.offset.value, "The offset");
      if (kind === "shift") {
        if (one.committed === undefined) throw new InputError(`The group has no offset to shift in ${keyOf(one)}.`);
        wanted = one.committed + parseInteger(this.#inputs.shift.value, "The number of records", -Infinity);
      }
      return { ...one, start, end, wanted, offset: Math.min(Math.max(wanted, start), end) };
    });
  }
}

/**
 * @param {Target[]} targets
 * @param {Column[]} columns
 */
function targetTable(targets, ...columns) {
  const table = new Table([/** @type {Column} */ (texts("Partition", keyOf, "name")), ...columns], { empty: "" });
  table.update(targets);
  return table.element;
}

/**
 * Sends the requests in turn. If one fails, the error says how far the change got.
 * @param {Target[][]} requests
 * @param {(targets: Target[]) => Promise<Message[]>} send returns the topics of the response
 */
async function sendAll(requests, send) {
  let done = 0;
  try {
    for (const targets of requests) {
      const results = (await send(targets)).flatMap(({ partitions }) => partitions);
      done += results.filter(({ errorCode }) => !errorCode).length;
      results.forEach(checked);
    }
  } catch (error) {
    throw new ApiError(
      `${/** @type {Error} */ (error).message} The change is confirmed for ${count(done)} of ${plural(requests.flat().length, "partition")}.`,
    );
  }
}

/**
 * @param {import("./lag.js").Group} group
 * @param {Target[]} targets
 */
async function commit({ id: groupId, type, coordinator }, targets) {
  if (type !== "share") {
    const topics = byTopic(targets, ({ offset }) => ({ committedOffset: offset, committedMetadata: "" }));
    return (await call("OffsetCommit", { groupId, topics }, coordinator)).topics;
  }
  const topics = byTopic(targets, ({ offset }) => ({ startOffset: offset })).map(({ name, partitions }) => ({
    topicName: name,
    partitions,
  }));
  return checked(await call("AlterShareGroupOffsets", { groupId, topics }, coordinator)).responses;
}

/** @param {Target[]} targets */
function resetPreview(targets) {
  const change = (/** @type {Target} */ { offset, committed, start }) =>
    committed === undefined ? 0 : offset - Math.max(committed, start);
  const total = (/** @type {number} */ sign) =>
    plural(sum(targets.map((one) => Math.max(0, sign * change(one)))), "record");
  const outside = targets.filter(({ wanted, offset }) => wanted !== offset).length;
  const fresh = targets.filter(({ committed }) => committed === undefined).length;
  return [
    h(
      "p",
      "strong",
      `The group will read ${total(-1)} again, and skip ${total(1)}.`,
      fresh > 0 && ` It gets its first offset in ${plural(fresh, "partition")}.`,
    ),
    outside > 0 &&
      notice(
        "warn",
        `That offset is outside the log in ${plural(outside, "partition")}`,
        "The start or the end of the log is used there.",
      ),
    targetTable(
      targets,
      numbers("Current", ({ committed }) => committed),
      numbers("New", ({ offset }) => offset),
      numbers("New lag", ({ end, offset }) => end - offset),
    ),
  ];
}

/**
 * @param {string} id
 * @param {string[]} topics those that the group has offsets in
 * @param {() => void} done
 */
export function resetOffsets(id, topics, done) {
  const topic = select(["", ...topics].map((name) => [name, name || "All that it has offsets in"]));
  const position = new PositionForm("Reset to", [
    ["start", "The oldest record"],
    ["end", "The end"],
    ["time", "A time"],
    ["offset", "An offset"],
    ["shift", "A shift by some records"],
  ]);
  openChange(`Reset the offsets of ${id}`, [field("Topic", topic), ...position.fields], async () => {
    const cluster = new Cluster();
    const group = await loadGroup(cluster, id);
    if (!group?.positions) throw new ApiError("The group's coordinator does not respond.");
    if (group.members?.length)
      throw new ApiError(`The group has ${plural(group.members.length, "member")}. Stop its consumers first.`);
    const current = new Map(group.positions.map((one) => [keyOf(one), one.committed]));
    const partitions = (
      await cluster.partitions(topic.value ? [topic.value] : [...new Set(group.positions.map((one) => one.topic))])
    )
      .filter((one) => topic.value || current.has(keyOf(one)))
      .map((one) => ({ ...one, committed: current.get(keyOf(one)) }));
    if (partitions.length === 0) throw new ApiError("The group has no offsets in a topic that you may describe.");
    const targets = await position.resolve(cluster, partitions);
    const apply = () => sendAll(chunks(targets, 500), (some) => commit(group, some)).finally(done);
    return { verb: "Reset", preview: [...resetPreview(targets), position.note()], apply };
  });
}

/** @param {Target[]} targets of one leader */
async function deleteBefore(targets) {
  const request = { topics: byTopic(targets, ({ offset }) => ({ offset })), timeoutMs: 8000 };
  const { topics } = await call("DeleteRecords", request, targets[0].leader);
  if (topics[0].partitions[0].errorCode === POLICY_VIOLATION)
    throw new ApiError("Records can be deleted only if the topic's cleanup.policy includes delete.");
  return topics;
}

/**
 * @param {string} topic
 * @param {() => void} done
 */
export function deleteRecords(topic, done) {
  const position = new PositionForm("Delete", [
    ["offset", "Records before an offset"],
    ["time", "Records before a time"],
    ["end", "All records"],
  ]);
  openChange(`Delete records of ${topic}`, position.fields, async () => {
    const cluster = new Cluster();
    const chosen = await position.resolve(cluster, await cluster.partitions([topic]));
    const short = chosen.find(({ wanted, end }) => wanted > end);
    if (short) throw new InputError(`Partition ${short.partition} ends at offset ${count(short.end)}.`);
    const targets = chosen.filter(({ offset, start }) => offset > start);
    if (targets.length === 0) throw new InputError("There are no such records.");
    const lost = (/** @type {Target} */ { offset, start }) => offset - start;
    const typed = typedName("Type the topic's name to confirm", topic);
    const preview = [
      notice(
        "warn",
        `${plural(sum(targets.map(lost)), "record")} in ${plural(targets.length, "partition")} will be lost for good`,
        "Groups that have not read them yet never will.",
      ),
      targetTable(
        targets,
        numbers("New log start", ({ offset }) => offset),
        numbers("Deleted", lost),
        numbers("Kept", ({ end, offset }) => end - offset),
      ),
      position.note(),
      typed.element,
    ];
    const apply = async () => {
      typed.check();
      await sendAll(
        [...groupBy(targets, ({ leader }) => leader).values()].flatMap((led) => chunks(led, 25)),
        deleteBefore,
      );
      done();
    };
    return { verb: "Delete", preview, apply };
  });
}
