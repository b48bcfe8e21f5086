// SPDX-License-Identifier: Apache-2.0
// The dialog that writes one record.

import { ApiError, Cluster, call, unlessUnsupported } from "./api.js";
import { openChange } from "./change.js";
import { h, route } from "./dom.js";
import { bytes, sum } from "./format.js";
import { encode, InputError, parseInteger, parsePairs } from "./input.js";
import { preview } from "./record.js";
import { onTopic } from "./rights.js";
import { definitions, field, select } from "./widgets.js";

/** In base64, it fits into a call. */
const MAX_RECORD_BYTES = 180 * 1024;

/**
 * @param {string} label
 * @param {HTMLInputElement | HTMLTextAreaElement} input
 */
function bytesEditor(label, input) {
  const format = select([
    ["text", "Text"],
    ["json", "JSON"],
    ["int32", "32-bit integer"],
    ["int64", "64-bit integer"],
    ["hex", "Hex"],
    ["null", "Null"],
  ]);
  format.addEventListener("change", () => {
    input.disabled = format.value === "null";
  });
  const read = () => {
    const isBlankKey = label === "Key" && input.value === "" && format.value === "text";
    const content = encode(input.value, isBlankKey ? "null" : format.value, `The ${label.toLowerCase()}`);
    const shown = preview(content, format.value.startsWith("int") ? "integer" : format.value, 2000);
    return { base64: content?.[0] ?? null, size: content?.[1] ?? 0, shown: h("pre", {}, shown) };
  };
  return { element: h("div", "pair", field(label, input), field(`${label} format`, format)), read };
}

/**
 * @param {Awaited<ReturnType<Cluster["partitions"]>>} partitions
 * @param {string} typed the partition, if the user has chosen one
 * @param {string | null} key
 */
async function choosePartition(partitions, typed, key) {
  const online = partitions.filter(({ leader }) => leader >= 0);
  let index = online[Math.floor(Math.random() * online.length)]?.partition ?? 0;
  if (typed.trim() !== "") index = parseInteger(typed, "The partition");
  else if (key !== null) index = await call("PartitionOfKey", { topic: partitions[0].topic, key });
  const chosen = partitions.find(({ partition }) => partition === index);
  if (!chosen) throw new InputError(`There is no partition ${index}.`);
  if (chosen.leader < 0) throw new ApiError(`Partition ${index} is offline.`);
  return chosen;
}

/**
 * @param {import("./change.js").Tally} tally
 * @param {import("./api.js").TopicPartition} record
 */
async function send(tally, record) {
  const { topic, partition } = record;
  const { leader } = await choosePartition(await new Cluster().partitions([topic]), String(partition), null);
  const results = (/** @type {import("./api.js").Message} */ { responses }) => {
    const [result] = responses[0].partitionResponses;
    return [{ ...result, errorMessage: result.recordErrors[0]?.batchIndexErrorMessage ?? result.errorMessage }];
  };
  const [{ baseOffset }] = results(
    await tally.send("Produce", record, { node: leader, parts: ["the record"], results }),
  );
  return {
    text: `The record has offset ${baseOffset} in partition ${partition}.`,
    route: route("topics", topic, "records", partition, baseOffset),
  };
}

/** @param {string} topic */
export function produceRecord(topic) {
  const editors = [
    bytesEditor("Key", h("input", { class: "mono", placeholder: "None", spellcheck: "false" })),
    bytesEditor("Value", h("textarea", { rows: 6, spellcheck: "false" })),
  ];
  const headerLines = h("textarea", { rows: 2, placeholder: "name=value, one per line", spellcheck: "false" });
  const typed = h("input", { inputmode: "numeric", placeholder: "By the key, as Java's producer chooses" });
  const fields = [...editors.map(({ element }) => element), field("Headers", headerLines), field("Partition", typed)];
  openChange(`Produce to ${topic}`, fields, async (basis) => {
    const [key, value] = editors.map(({ read }) => read());
    const pairs = parsePairs(headerLines.value, "headers");
    if (sum([key.size, value.size, headerLines.value.length]) > MAX_RECORD_BYTES)
      throw new InputError(
        `The console writes records of up to ${bytes(MAX_RECORD_BYTES)}. Use ottla produce for larger ones.`,
      );
    await basis.need(onTopic("Write", topic));
    const { partition, leader } = await choosePartition(await basis.partitions(topic), typed.value, key.base64);
    const headers = pairs.map((pair) => ({ name: pair.name, value: encode(pair.value, "text", "A header")?.[0] }));
    const record = { topic, partition, key: key.base64, value: value.base64, headers };
    const rules =
      (await call("CheckProduce", record, leader).catch(unlessUnsupported)) ?? (await call("CheckProduce", record));
    const summary = definitions([
      ["Partition", partition],
      ["Key", key.shown],
      ["Value", value.shown],
      ...pairs.map((pair) => [`Header ${pair.name}`, pair.value]),
    ]);
    const effect =
      value.base64 === null && rules.isCompacted
        ? "The topic is compacted, so this null value deletes its key."
        : `Consumers get this record like any other.${rules.isCompacted ? " It replaces the older ones of its key." : ""}`;
    return {
      verb: "Produce",
      preview: [summary, h("p", "muted", effect, " It cannot be taken back.")],
      apply: (tally) => send(tally, record),
      ifUnknown: `Look at the newest records of partition ${partition} before you produce it again.`,
    };
  });
}
