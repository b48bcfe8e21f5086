// SPDX-License-Identifier: Apache-2.0
// The dialogs that create a topic, add partitions to it and delete it, and the buttons on a topic's page.

import { Cluster, call, checked, groupBy, keyOf } from "./api.js";
import { openChange } from "./change.js";
import { h, route } from "./dom.js";
import { capitalized, count, milliseconds, plural } from "./format.js";
import { InputError, parseInteger, parsePairs, parseSetting } from "./input.js";
import { deleteRecords } from "./offsets.js";
import { produceRecord } from "./produce.js";
import { countRecords, recordsText } from "./record_count.js";
import { offer, onTopic } from "./rights.js";
import { settingValue } from "./settings.js";
import { button, definitions, field, notice } from "./widgets.js";

/** @typedef {import("./page.js").Page} Page */

const timeoutMs = 8000;

function createTopic() {
  const name = h("input", { required: true, maxlength: 249 });
  const [partitions, factor] = [0, 1].map(() => h("input", { inputmode: "numeric", placeholder: "Default" }));
  const settings = h("textarea", {
    rows: 4,
    placeholder: "retention.ms=7 days\ncleanup.policy=compact",
    spellcheck: "false",
  });
  const fields = [
    field("Name", name),
    h("div", "pair", field("Partitions", partitions), field("Replication factor", factor)),
    field("Settings, one per line", settings),
  ];
  const optional = (/** @type {string} */ text, /** @type {string} */ what) =>
    text.trim() === "" ? -1 : parseInteger(text, what, 1);
  openChange("New topic", fields, async () => {
    const configs = parsePairs(settings.value, "settings").map((one) => ({
      name: one.name,
      value: parseSetting(one.name, one.value),
    }));
    for (const [setting, lines] of groupBy(configs, (one) => one.name))
      if (lines.length > 1) throw new InputError(`${setting} is given more than once.`);
    const topic = {
      name: name.value,
      numPartitions: optional(partitions.value, "The number of partitions"),
      replicationFactor: optional(factor.value, "The replication factor"),
      configs,
    };
    const found = checked((await call("CheckCreateTopics", { topics: [topic], timeoutMs })).topics[0]);
    // The broker reveals its defaults only to a user who may describe the topic's settings.
    if (found.numPartitions > 0) topic.numPartitions = found.numPartitions;
    if (found.replicationFactor > 0) topic.replicationFactor = found.replicationFactor;
    const shown = (/** @type {number} */ amount) => (amount > 0 ? count(amount) : "default");
    const lines = [
      ["Name", topic.name],
      ["Partitions", shown(topic.numPartitions)],
      ["Replication factor", shown(topic.replicationFactor)],
      ...configs.map((one) => [one.name, settingValue(one)]),
    ];
    return {
      verb: "Create",
      preview: definitions(lines, "even"),
      apply: async (tally) => {
        const parts = [`the topic ${topic.name}`];
        await tally.send("CreateTopics", { topics: [topic], timeoutMs }, { parts, results: (all) => all.topics });
        return { text: `The topic ${topic.name} was created.`, route: route("topics", topic.name) };
      },
    };
  });
}

/**
 * @param {string} name
 * @param {() => void} onEnd
 */
function addPartitions(name, onEnd) {
  const input = h("input", { required: true, inputmode: "numeric" });
  /** @type {Parameters<typeof openChange>[2]} */
  const plan = async (basis) => {
    const present = (await basis.partitions(name)).length;
    const total = parseInteger(input.value, "The new total", present + 1);
    const request = { topics: [{ name, count: total, assignments: null }], timeoutMs };
    checked((await call("CheckCreatePartitions", request)).results[0]);
    const added = plural(total - present, "partition");
    const preview = [
      definitions([
        ["Topic", name],
        ["Partitions", `${count(present)} → ${count(total)}`],
      ]),
      notice(
        "warn",
        "This cannot be undone",
        "Most keys go to another partition from now on, so their new records can be read before their old ones.",
      ),
    ];
    return {
      verb: `Add ${added}`,
      preview,
      apply: async (tally) => {
        await tally.send("CreatePartitions", request, { parts: [added], results: (all) => all.results });
        return { text: `The topic ${name} has ${plural(total, "partition")} now.` };
      },
    };
  };
  openChange("Add partitions", field("New total", input), plan, onEnd);
}

/**
 * @param {string} topic
 * @returns {import("./rights.js").Right}
 */
function rightToDelete(topic) {
  return { ...onTopic("Delete", topic), orCluster: true };
}

/** @param {string} topic */
function deleteTopic(topic) {
  openChange(`Delete ${topic}`, null, async (basis) => {
    await basis.need(rightToDelete(topic));
    const partitions = await basis.partitions(topic);
    const { trashMs } = await basis.read("The time in the trash", () => call("CheckDeleteTopic", { topic }));
    const cluster = new Cluster();
    const [starts, ends] = await Promise.all([-2, -1].map((time) => cluster.offsets(partitions, time)));
    const known = partitions.filter((one) => starts.has(keyOf(one)) && ends.has(keyOf(one)));
    const counts = await countRecords(
      known.map((one) => [one, starts.get(keyOf(one)) ?? 0, ends.get(keyOf(one)) ?? 0]),
    );
    const silent = partitions.length - known.length;
    const others = silent > 0 ? `, and those of ${plural(silent, "partition")} without a response,` : "";
    const trash =
      trashMs > 0
        ? `The topic can be undeleted for ${milliseconds(trashMs)}, unless a disk runs short of space.`
        : "The trash is off, so this cannot be undone.";
    const title = `${capitalized(recordsText(counts))} in ${plural(known.length, "partition")}${others} will be deleted`;
    return {
      verb: "Delete",
      preview: notice("warn", title, `${trash} The offsets that groups have committed in it are lost at once.`),
      confirmation: ["Type its name to confirm", topic],
      apply: async (tally) => {
        const options = { parts: [`the topic ${topic}`], results: (/** @type {any} */ all) => all.responses };
        await tally.send("DeleteTopics", { topicNames: [topic], timeoutMs }, options);
        return { text: `The topic ${topic} was deleted.`, route: route("topics") };
      },
    };
  });
}

/** @param {Page} page */
export function newTopicButton(page) {
  const right = /** @type {const} */ ({ operation: "Create", type: "topic", orCluster: true });
  return offer(page, right, button("New topic", createTopic, "primary"));
}

/**
 * @param {Page} page
 * @param {string} topic
 * @param {() => void} onEnd
 */
export function topicButtons(page, topic, onEnd) {
  /** @type {[label: string, right: import("./rights.js").Right, open: typeof addPartitions, kind?: string][]} */
  const changes = [
    ["Produce record", onTopic("Write", topic), produceRecord, "primary"],
    ["Add partitions", onTopic("Alter", topic), addPartitions],
    ["Delete records", onTopic("Delete", topic), deleteRecords],
    ["Delete topic", rightToDelete(topic), deleteTopic],
  ];
  return changes.map(([label, right, open, kind]) =>
    offer(
      page,
      right,
      button(label, () => open(topic, onEnd), kind),
    ),
  );
}
