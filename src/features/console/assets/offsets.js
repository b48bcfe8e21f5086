// SPDX-License-Identifier: Apache-2.0
// The dialogs that reset or delete a group's offsets, and that delete records. They turn a position into one offset for each
// partition, show those, and then send exactly those: a record that arrives after the preview is neither skipped nor deleted.

import { ApiError, byTopic, Cluster, call, checked, chunks, groupBy, keyOf, unlessUnsupported } from "./api.js";
import { openChange } from "./change.js";
import { h, route } from "./dom.js";
import { capitalized, count, plural, time, timeInSeconds } from "./format.js";
import { choosePartitions, InputError, parseInteger, parseTime } from "./input.js";
import { loadGroup } from "./lag.js";
import { countCell, countRecords, recordsText } from "./record_count.js";
import { onGroup, onTopic } from "./rights.js";
import { numbers, Table, texts } from "./table.js";
import { field, notice, select } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./change.js").Basis} Basis */
/** @typedef {import("./change.js").Tally} Tally */
/** @typedef {import("./api.js").TopicPartition & {leader: number, committed?: number}} Partition */
/** @typedef {Partition & {start: number, end: number, wanted: number, offset: number}} Target `offset` is within the log */
/** @typedef {import("./table.js").Column<Target>} Column */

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

  /**
   * The position in each chosen partition, and the time as it was understood.
   * @param {Partition[]} all
   */
  async resolve(all) {
    const kind = this.kind.value;
    const partitions = choosePartitions(this.#partitions.value, all);
    const { offset, shift } = this.#inputs;
    let given = 0;
    if (kind === "time") given = parseTime(this.#inputs.time.value);
    if (kind === "offset") given = parseInteger(offset.value, "The offset");
    if (kind === "shift") given = parseInteger(shift.value, "The number of records", -Infinity);
    const cluster = new Cluster();
    const starts = await cluster.offsets(partitions, -2);
    const ends = await cluster.offsets(partitions, -1);
    const found = kind === "time" ? await cluster.offsets(partitions, given) : kind === "start" ? starts : ends;
    /** @type {Target[]} */
    const targets = partitions.map((one) => {
      const [start, end, at] = [starts, ends, found].map((offsets) => offsets.get(keyOf(one)));
      if (start === undefined || end === undefined || at === undefined)
        throw new ApiError(
          `Partition ${keyOf(one)} has no leader that responds. Choose the others, or try again later.`,
        );
      let wanted = at < 0 ? end : Math.min(at, end);
      if (kind === "offset") wanted = given;
      if (kind === "shift") {
        if (one.committed === undefined)
          throw new InputError(`The group has no offset to shift in ${keyOf(one)}. Choose the other partitions.`);
        wanted = one.committed + given;
      }
      return { ...one, start, end, wanted, offset: Math.min(Math.max(wanted, start), end) };
    });
    return { targets, note: kind === "time" && h("p", "muted", `By the first record at or after ${time(given)}.`) };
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
 * The options with which a tally sends a request for these partitions.
 * @param {Target[]} targets
 * @param {number} node
 * @param {(response: Message) => Message[]} topicsOf
 */
function byPartition(targets, node, topicsOf) {
  const results = (/** @type {Message} */ response) =>
    topicsOf(response).flatMap(({ name, topicName, partitions }) =>
      partitions.map((/** @type {Message} */ one) => ({ ...one, part: `${name ?? topicName}-${one.partitionIndex}` })),
    );
  return { node, parts: targets.map(keyOf), results, topics: [...new Set(targets.map(({ topic }) => topic))] };
}

/**
 * The group, which must have no members and keep its offsets until the change. Its coordinator may move.
 * @param {Basis} basis
 * @param {string} id
 */
async function readIdleGroup(basis, id) {
  let node = -1;
  const load = async () => {
    const group = await loadGroup(new Cluster(), id);
    if (!group?.positions) throw new ApiError("The group's coordinator does not respond.");
    if (group.members?.length)
      throw new ApiError(`The group has ${plural(group.members.length, "member")}. Stop its consumers first.`);
    node = group.coordinator;
    return { id, type: group.type, positions: group.positions, coordinator: () => node };
  };
  const what = "An offset of the group";
  const group = await basis.read(what, load, ({ type, positions }) => [
    type,
    positions.map((one) => `${keyOf(one)} ${one.committed}`).sort(),
  ]);
  await basis.pin(what, "OffsetFetch", { groups: [{ groupId: id, topics: null }] }, node);
  return group;
}

/**
 * @param {Tally} tally
 * @param {Awaited<ReturnType<typeof readIdleGroup>>} group
 * @param {Target[]} targets
 */
function commit(tally, { id: groupId, type, coordinator }, targets) {
  if (type !== "share") {
    const topics = byTopic(targets, ({ offset }) => ({ committedOffset: offset, committedMetadata: "" }));
    const options = byPartition(targets, coordinator(), (response) => response.topics);
    return tally.send("OffsetCommit", { groupId, topics }, options);
  }
  const topics = byTopic(targets, ({ offset }) => ({ startOffset: offset })).map(({ name, partitions }) => ({
    topicName: name,
    partitions,
  }));
  const options = byPartition(targets, coordinator(), (response) => checked(response).responses);
  return tally.send("AlterShareGroupOffsets", { groupId, topics }, options);
}

/** @param {Target[]} targets */
async function resetPreview(targets) {
  const known = targets.filter(({ committed }) => committed !== undefined);
  const fresh = targets.filter(({ committed }) => committed === undefined);
  const current = (/** @type {Target} */ { committed = 0, start, end }) => Math.min(Math.max(committed, start), end);
  const [again, skipped, before, after] = await Promise.all([
    countRecords(known.map((one) => [one, one.offset, current(one)])),
    countRecords(known.map((one) => [one, current(one), one.offset])),
    countRecords(fresh.map((one) => [one, one.start, one.offset])),
    countRecords(fresh.map((one) => [one, one.offset, one.end])),
  ]);
  const outside = targets.filter(({ wanted, offset }) => wanted !== offset).length;
  return [
    h(
      "p",
      "strong",
      `The group will read ${recordsText(again)} again, and skip ${recordsText(skipped)}.`,
      fresh.length > 0 &&
        ` It gets its first offset in ${plural(fresh.length, "partition")}, where it will read ${recordsText(after)}, and skip ${recordsText(before)}.`,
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
 * @param {() => void} onEnd
 */
export function resetOffsets(id, topics, onEnd) {
  const topic = select(["", ...topics].map((name) => [name, name || "All that it has offsets in"]));
  const position = new PositionForm("Reset to", [
    ["start", "The oldest record"],
    ["end", "The end"],
    ["time", "A time"],
    ["offset", "An offset"],
    ["shift", "A shift by some records"],
  ]);
  /** @type {Parameters<typeof openChange>[2]} */
  const plan = async (basis) => {
    const group = await readIdleGroup(basis, id);
    const names = topic.value ? [topic.value] : [...new Set(group.positions.map((one) => one.topic))];
    if (names.length === 0) throw new ApiError("The group has no offsets in a topic that you may describe.");
    await basis.need(onGroup("Read", id), ...names.map((name) => onTopic("Read", name)));
    const current = new Map(group.positions.map((one) => [keyOf(one), one.committed]));
    const partitions = (await basis.partitions(...names)).map((one) => ({
      ...one,
      committed: current.get(keyOf(one)),
    }));
    const { targets, note } = await position.resolve(partitions);
    return {
      verb: "Reset",
      parts: targets.map(keyOf),
      preview: [...(await resetPreview(targets)), note],
      apply: async (tally) => {
        for (const some of chunks(targets, 300)) await commit(tally, group, some);
        return { text: `The group ${id} has new offsets in ${plural(targets.length, "partition")}.` };
      },
    };
  };
  openChange(`Reset the offsets of ${id}`, [field("Topic", topic), ...position.fields], plan, onEnd);
}

/** @param {string} id */
export function deleteGroup(id) {
  openChange(`Delete ${id}`, null, async (basis) => {
    await basis.need(onGroup("Delete", id));
    const { positions, coordinator } = await readIdleGroup(basis, id);
    const topics = new Set(positions.map(({ topic }) => topic));
    const preview = notice(
      "warn",
      `Its offsets in ${plural(positions.length, "partition")} of ${plural(topics.size, "topic")} will be lost for good`,
      "So will those in topics that you may not see. Consumers with this group id start as new ones do.",
    );
    return {
      verb: "Delete",
      preview,
      confirmation: ["Type its name to confirm", id],
      apply: async (tally) => {
        const options = { node: coordinator(), parts: [`the group ${id}`] };
        await tally.send("DeleteGroups", { groupsNames: [id] }, { ...options, results: (all) => all.results });
        return { text: `The group ${id} was deleted.`, route: route("groups") };
      },
    };
  });
}

/**
 * @param {Tally} tally
 * @param {string} topic
 * @param {Target[]} targets
 */
async function deleteBefore(tally, topic, targets) {
  const leaders = new Map((await new Cluster().partitions([topic])).map((one) => [one.partition, one.leader]));
  for (const [leader, led] of groupBy(targets, (one) => leaders.get(one.partition) ?? -1)) {
    if (leader < 0) throw new ApiError(`Partition ${led[0].partition} is offline.`);
    for (const some of chunks(led, 25)) {
      const request = { topics: byTopic(some, ({ offset }) => ({ offset })), timeoutMs: 8000 };
      const options = byPartition(some, leader, (response) => response.topics);
      await tally.send("DeleteRecords", request, options);
    }
  }
}

/**
 * @param {string} topic
 * @param {() => void} onEnd
 */
export function deleteRecords(topic, onEnd) {
  const position = new PositionForm("Delete", [
    ["offset", "Records before an offset"],
    ["time", "Records before a time"],
    ["end", "All records"],
  ]);
  /** @type {Parameters<typeof openChange>[2]} */
  const plan = async (basis) => {
    await basis.need(onTopic("Delete", topic));
    const partitions = await basis.partitions(topic);
    await basis.read("The topic", () => call("CheckDeleteRecords", { topic }));
    const { targets: chosen, note } = await position.resolve(partitions);
    const short = chosen.find(({ wanted, end }) => wanted > end);
    if (short) throw new InputError(`Partition ${short.partition} ends at offset ${count(short.end)}.`);
    const targets = chosen.filter(({ offset, start }) => offset > start);
    if (targets.length === 0) throw new InputError("There are no such records.");
    // Each leader has its own default for cleanup.policy, and its own console settings.
    for (const leader of new Set(targets.map((one) => one.leader)))
      await call("CheckDeleteRecords", { topic }, leader).catch(unlessUnsupported);
    const [lost, kept] = await Promise.all([
      countRecords(targets.map((one) => [one, one.start, one.offset])),
      countRecords(targets.map((one) => [one, one.offset, one.end])),
    ]);
    /** @type {(title: string, counts: typeof lost) => Column} */
    const column = (title, counts) => ({
      title,
      kind: "number",
      cell: (one) => countCell(counts[targets.indexOf(one)]),
    });
    const amount = `${capitalized(recordsText(lost))} in ${plural(targets.length, "partition")}`;
    const newStart = /** @type {Column} */ (numbers("New log start", ({ offset }) => offset));
    return {
      verb: "Delete",
      preview: [
        notice("warn", `${amount} will be lost for good`, "Groups that have not read them yet never will."),
        targetTable(targets, newStart, column("Deleted", lost), column("Kept", kept)),
        note,
      ],
      confirmation: ["Type the topic's name to confirm", topic],
      parts: targets.map(keyOf),
      apply: async (tally) => {
        await deleteBefore(tally, topic, targets);
        return { text: `Deleted ${recordsText(lost)} of ${topic}.`, route: location.hash };
      },
    };
  };
  openChange(`Delete records of ${topic}`, position.fields, plan, onEnd);
}
