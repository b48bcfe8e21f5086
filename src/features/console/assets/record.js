// SPDX-License-Identifier: Apache-2.0
// One record: its line in a list, and the dialog that shows all of it.

import { ApiError, call } from "./api.js";
import { h, link, route, show } from "./dom.js";
import { bytes, decode, jsonTokens, time } from "./format.js";
import { parseInteger } from "./input.js";
import { attempt } from "./page.js";
import { badge, button, definitions, notice, openDialog, section } from "./widgets.js";

/** @typedef {import("./scan.js").KafkaRecord} KafkaRecord */
/** @typedef {import("./format.js").Field} Field */

const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];

/**
 * @param {Field} content
 * @param {string} [format]
 */
export function preview(content, format, length = 300) {
  if (!content) return [h("span", "muted", "null")];
  if (content[1] === 0 && !content[2]) return [h("span", "muted", "empty")];
  const { text, kind, isCut } = decode(content, format);
  return [kind && badge("plain", kind), text.slice(0, length), (isCut || text.length > length) && "…"];
}

/** @param {KafkaRecord} record */
function transactionBadge({ transaction }) {
  return transaction === "aborted" ? badge("bad", "Aborted") : transaction === "open" && badge("warn", "Open");
}

/**
 * What its headers say if the record is a dead letter. It has no key or value, unless its group copies them.
 * @param {KafkaRecord} record
 */
function deadLetterOf({ headers }) {
  const texts = new Map(
    headers.map(([name, value]) => [name && decode(name, "text").text, value && decode(value, "text").text]),
  );
  const [topic, partition, offset, group, cause] = ["topic", "partition", "offset", "group", "message"].map(
    (name) => texts.get(`__dlq.errors.${name}`) ?? "",
  );
  return topic && offset
    ? { topic, partition, offset, group, cause, place: `${topic}-${partition} @ ${offset}` }
    : undefined;
}

/** @param {KafkaRecord} record */
function deadLetterNotice(record) {
  const letter = deadLetterOf(record);
  if (!letter) return undefined;
  const { topic, partition, offset, group, cause, place } = letter;
  return notice(
    "warn",
    `Dead letter: ${cause}`,
    "Group ",
    link(group, "groups", group),
    " gave up ",
    link(place, "topics", topic, "records", partition, offset),
  );
}

/** @param {import("./format.js").Decoded} decoded */
function schemaNote({ error, id, subject, version }) {
  if (error) return notice("warn", "Cannot decode this with its schema", error);
  const name = subject && link(`${subject}, version ${version}`, "schemas", subject, version);
  return h("p", "muted", id > 0 && `Schema id ${id} `, name);
}

/**
 * @param {string} title
 * @param {Field} content
 * @param {string} fileName
 * @param {string} [format]
 */
function fieldSection(title, content, fileName, format) {
  if (!content || (!content[1] && !content[2])) return section(title, h("pre", {}, preview(content)));
  const { raw, text, kind, isCut } = decode(content, format);
  const schema = content[2];
  const tokens = (!kind || text === schema?.json) && jsonTokens(text);
  const download = () => {
    const href = URL.createObjectURL(new Blob([raw], { type: "application/octet-stream" }));
    h("a", { href, download: fileName }).click();
    URL.revokeObjectURL(href);
  };
  const size = raw.length < content[1] ? `first ${bytes(raw.length)} of ${bytes(content[1])}` : bytes(content[1]);
  const body = tokens ? tokens.map(([token, style]) => (style ? h("span", style, token) : token)) : text;
  const header = h(
    "header",
    {},
    h("h2", {}, title, badge("plain", kind || (tokens ? "JSON" : "text")), h("span", "muted", ` ${size}`)),
    button("Download", download),
  );
  return h("section", {}, header, schema && schemaNote(schema), h("pre", {}, body, isCut && "…"));
}

/**
 * @param {string} topic
 * @param {KafkaRecord} record
 * @param {string} keyFormat
 */
function recordDetails(topic, record, keyFormat) {
  const name = `${topic}-${record.partition}-${record.offset}`;
  const href = new URL(route("topics", topic, "records", record.partition, record.offset), location.href).href;
  const hidden = transactionBadge(record);
  const headers = record.headers.map((header) => header.map((part) => preview(part, undefined, Infinity)));
  const omitted = record.headerCount > record.headers.length ? `, first ${record.headers.length}` : "";
  return [
    deadLetterNotice(record),
    definitions([
      ["Timestamp", time(record.timestamp)],
      ["Compression", CODECS[record.codec]],
      ["Producer id", record.producerId < 0 ? "none" : record.producerId],
      [
        "Transaction",
        hidden
          ? [hidden, "hidden from read_committed consumers"]
          : record.transaction || (record.transactional ? "unknown" : "none"),
      ],
      ["Link", h("a", { href }, href)],
    ]),
    fieldSection("Key", record.key, `${name}.key`, keyFormat),
    fieldSection("Value", record.value, `${name}.value`),
    headers.length > 0 && section(`Headers (${record.headerCount}${omitted})`, definitions(headers, "mono")),
  ];
}

/**
 * Loads the whole record into a dialog.
 * @param {string} topic
 * @param {(string | number)[]} place its partition and offset
 * @param {string} keyFormat
 */
export function openRecord(topic, place, keyFormat) {
  const [problems, details] = [h("div", "stack"), h("div", "stack")];
  attempt(async (cluster) => {
    const [partition, offset] = ["The partition", "The offset"].map((what, at) =>
      parseInteger(String(place[at] ?? ""), what),
    );
    const leader = (await cluster.partitions([topic])).find((one) => one.partition === partition)?.leader;
    if (leader === -1) throw new ApiError(`Partition ${partition} is offline.`);
    const params = { topic, partitions: [{ partition, offset, end: offset + 1 }], maxFieldBytes: 4 << 20 };
    const { records, partitions } = await call("Records", params, leader);
    if (records.length) return show(details, recordDetails(topic, records[0], keyFormat));
    const { error } = partitions[0];
    if (error && !error.endsWith("OFFSET_OUT_OF_RANGE")) throw new ApiError(error);
    throw new ApiError(
      "There is no record at this offset: it is deleted, compacted, a transaction marker, or not written yet.",
    );
  }).then((notices) => show(problems, notices));
  return openDialog(`Partition ${place[0]}, offset ${place[1] ?? ""}`, "drawer", problems, details);
}

/**
 * @param {KafkaRecord} record
 * @param {string} keyFormat
 * @param {() => void} click
 */
export function recordRow(record, keyFormat, click) {
  const letter = deadLetterOf(record);
  const lacksCopy = letter && !record.key && !record.value;
  return h(
    "button",
    { type: "button", class: "record", "data-key": `${record.partition} ${record.offset}`, click },
    h("span", "time", time(record.timestamp)),
    h("span", "partition", record.partition),
    h("span", "offset", record.offset),
    h("span", "key mono", lacksCopy ? "Dead letter" : preview(record.key, keyFormat)),
    h(
      "span",
      "value mono",
      transactionBadge(record),
      letter && badge("warn", letter.cause),
      lacksCopy ? letter.place : preview(record.value),
    ),
    h("span", "headers muted", record.headerCount || ""),
  );
}
