// SPDX-License-Identifier: Apache-2.0
// Browsing, searching and tailing the records of a topic.

import { Cluster, call } from "./api.js";
import { h, show } from "./dom.js";
import { bytes, count, decode, jsonTokens, plural, time } from "./format.js";
import { attempt } from "./page.js";
import { Scan } from "./scan.js";
import { badge, button, field, notice, openDialog, section, select } from "./widgets.js";

/** @typedef {import("./scan.js").KafkaRecord} KafkaRecord */
/** @typedef {import("./format.js").Field} Field */

const PAGE = 50;
const TAIL = 100;
const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];

/** @param {Field} content */
function preview(content) {
  if (!content) return h("span", "muted", "null");
  if (content[1] === 0) return h("span", "muted", "empty");
  const { text, isBinary } = decode(content);
  return [isBinary && badge("plain", "hex"), text.slice(0, 300)];
}

/**
 * @param {string} title
 * @param {Field} content
 * @param {string} fileName
 */
function fieldSection(title, content, fileName) {
  if (!content?.[1]) return section(title, h("pre", {}, preview(content)));
  const { raw, text, isBinary, isCut } = decode(content);
  const tokens = !isBinary && jsonTokens(text);
  const download = () => {
    const href = URL.createObjectURL(new Blob([raw], { type: "application/octet-stream" }));
    h("a", { href, download: fileName }).click();
    URL.revokeObjectURL(href);
  };
  const kind = isBinary ? "hex" : tokens ? "JSON" : "text";
  const size = isCut ? `first ${bytes(raw.length)} of ${bytes(content[1])}` : bytes(content[1]);
  const body = tokens ? tokens.map(([token, style]) => (style ? h("span", style, token) : token)) : text;
  const header = h(
    "header",
    {},
    h("h2", {}, title, badge("plain", kind), h("span", "muted", ` ${size}`)),
    button("Download", download),
  );
  return h("section", {}, header, h("pre", {}, body));
}

/**
 * @param {string} topic
 * @param {KafkaRecord} record
 */
function recordDetails(topic, record) {
  const name = `${topic}-${record.partition}-${record.offset}`;
  const facts = [
    ["Timestamp", time(record.timestamp)],
    ["Compression", CODECS[record.codec]],
    ["Producer id", record.producerId < 0 ? "none" : record.producerId],
    ["Transactional", record.transactional ? "yes" : "no"],
  ];
  const whole = (/** @type {Field} */ part) => {
    const decoded = part && decode(part);
    return decoded ? [decoded.isBinary && badge("plain", "hex"), decoded.text, decoded.isCut && "…"] : preview(part);
  };
  const headers = record.headers.flatMap(([key, value]) => [h("dt", {}, whole(key)), h("dd", {}, whole(value))]);
  const omitted = record.headerCount > record.headers.length ? `, first ${record.headers.length}` : "";
  return [
    h(
      "dl",
      {},
      facts.flatMap(([term, value]) => [h("dt", {}, term), h("dd", {}, value)]),
    ),
    fieldSection("Key", record.key, `${name}.key`),
    fieldSection("Value", record.value, `${name}.value`),
    headers.length > 0 && section(`Headers (${record.headerCount}${omitted})`, h("dl", "mono", headers)),
  ];
}

/**
 * Shows the record, and loads the parts that the list has only the beginning of.
 * @param {string} topic
 * @param {KafkaRecord} record
 */
async function openRecord(topic, record) {
  const { partition, offset } = record;
  const [problems, details] = [h("div", "stack"), h("div", "stack", recordDetails(topic, record))];
  openDialog(`Partition ${partition}, offset ${offset}`, "drawer", problems, details);
  if (![record.key, record.value, ...record.headers.flat()].some((part) => part && decode(part).isCut)) return;
  const load = async (/** @type {Cluster} */ cluster) => {
    const leader = (await cluster.partitions([topic])).find((one) => one.partition === partition)?.leader;
    const params = { topic, partitions: [{ partition, offset, end: offset + 1 }], maxFieldBytes: 4 << 20 };
    const [whole] = (await call("Records", params, leader)).records;
    if (whole) details.replaceChildren(h("div", "stack", recordDetails(topic, whole)));
  };
  show(problems, await attempt(load));
}

/**
 * @param {string} topic
 * @param {KafkaRecord} record
 */
function recordRow(topic, record) {
  return h(
    "button",
    { type: "button", class: "record", click: () => openRecord(topic, record) },
    h("span", "time", time(record.timestamp)),
    h("span", "partition", record.partition),
    h("span", "offset", record.offset),
    h("span", "key mono", preview(record.key)),
    h("span", "value mono", preview(record.value)),
    h("span", "headers muted", record.headerCount || ""),
  );
}

class RecordBrowser {
  from = select([
    ["newest", "Newest"],
    ["oldest", "Oldest"],
    ["offset", "From offset"],
    ["time", "From time"],
  ]);
  offset = h("input", { type: "number", min: 0, value: 0 });
  time = h("input", {
    type: "datetime-local",
    step: 1,
    value: time(Date.now() - 3_600_000)
      .slice(0, 19)
      .replace(" ", "T"),
  });
  partition = select([["", "All"]]);
  isolation = select([
    ["uncommitted", "All records"],
    ["committed", "Committed only"],
  ]);
  search = h("input", { type: "search", placeholder: "Text in a key, value or header" });
  tail = h(
    "button",
    { type: "button", class: "tail", "aria-pressed": "false", click: () => this.toggleTail() },
    "Live tail",
  );
  more = button("Load more", () => this.read());
  problems = h("div", "stack");
  rows = h("div", "records");
  status = h("span", { role: "status" });
  /** @type {Scan | undefined} */
  scan;
  wanted = PAGE;
  isBusy = false;
  isTailing = false;
  skipped = 0;

  /**
   * @param {import("./page.js").Page} page
   * @param {string} topic
   */
  constructor(page, topic) {
    this.page = page;
    this.topic = topic;
    this.positions = { offset: field("Offset", this.offset), time: field("Time", this.time) };
    const submit = (/** @type {Event} */ event) => {
      event.preventDefault();
      this.restart();
    };
    const fields = [
      field("Start", this.from),
      this.positions.offset,
      this.positions.time,
      field("Partition", this.partition),
      field("Transactions", this.isolation),
    ];
    for (const one of fields) one.addEventListener("change", () => this.restart());
    const search = h("div", "grow", field("Search", this.search));
    const toolbar = h(
      "form",
      { class: "toolbar", submit },
      fields,
      search,
      h("button", "primary", "Search"),
      this.tail,
    );
    const titles = ["Time", "Partition", "Offset", "Key", "Value", "Headers"].map((title) =>
      h("span", title.toLowerCase(), title),
    );
    const list = h(
      "div",
      "card table",
      toolbar,
      h("div", "record titles", titles),
      this.rows,
      h("footer", {}, this.status, this.more),
    );
    this.element = h("div", "stack", this.problems, list);
    this.listPartitions();
    this.restart();
    page.poll((cluster) => this.follow(cluster), 1000);
  }

  async listPartitions() {
    const partitions = await new Cluster().partitions([this.topic]).catch(() => []);
    for (let index = 0; index < partitions.length; ++index) this.partition.append(h("option", {}, index));
  }

  toggleTail() {
    this.isTailing = !this.isTailing;
    this.tail.ariaPressed = String(this.isTailing);
    this.from.value = "newest";
    if (this.isTailing) this.restart();
    else this.draw();
  }

  restart() {
    const from = /** @type {import("./scan.js").Query["from"]} */ (this.from.value);
    this.isTailing &&= from === "newest";
    this.tail.ariaPressed = String(this.isTailing);
    for (const [name, element] of Object.entries(this.positions)) element.hidden = name !== from;
    if (this.scan) this.scan.isCancelled = true;
    this.scan = new Scan({
      topic: this.topic,
      partition: this.partition.value === "" ? undefined : Number(this.partition.value),
      from,
      position: (from === "time" ? Date.parse(this.time.value) : Math.floor(Number(this.offset.value))) || 0,
      search: this.search.value,
      isCommitted: this.isolation.value === "committed",
    });
    this.wanted = this.skipped = 0;
    this.hasFollowed = false;
    this.read();
  }

  async read() {
    const scan = /** @type {Scan} */ (this.scan);
    const isNew = this.wanted === 0;
    if (scan.records.length >= this.wanted) this.wanted += PAGE;
    this.isBusy = true;
    this.draw();
    const problems = await attempt(async (cluster) => {
      if (isNew) await scan.open(cluster);
      this.isComplete = await scan.fill(this.wanted, () => {
        scan.isCancelled ||= !this.page.isOpen;
        if (!scan.isCancelled) this.draw();
      });
    });
    if (scan.isCancelled) return;
    this.isBusy = false;
    this.failures = problems;
    this.draw();
  }

  /** @param {Cluster} cluster */
  async follow(cluster) {
    const scan = this.scan;
    if (!this.isTailing || this.isBusy || !scan) return;
    const skipped = await scan.follow(cluster, TAIL);
    if (scan.isCancelled || !this.isTailing) return;
    this.hasFollowed = true;
    this.skipped += skipped;
    this.wanted = TAIL;
    this.draw();
  }

  draw() {
    const scan = /** @type {Scan} */ (this.scan);
    const shown = scan.records.slice(0, this.wanted);
    const errors = [...scan.errors]
      .slice(0, 3)
      .map(([partition, why]) => notice("warn", `Partition ${partition} is missing`, why));
    const failures = (!this.isBusy && this.failures) || [];
    show(
      this.problems,
      failures.map((failure) => failure.cloneNode(true)),
      errors,
    );
    const nothing = failures.length ? "" : scan.query.search ? "No record matches." : "There are no records here.";
    show(
      this.rows,
      shown.length
        ? shown.map((record) => recordRow(this.topic, record))
        : h("div", "empty", this.isBusy ? "Reading…" : nothing),
    );
    const parts = [
      plural(shown.length, "record"),
      scan.query.search && `${count(scan.scanned)} searched`,
      this.skipped > 0 && `${count(this.skipped)} skipped to keep up`,
      this.isBusy ? "reading…" : this.isTailing ? "live" : this.isComplete === false && "paused before the end",
    ];
    show(this.status, parts.filter(Boolean).join(" · "));
    const hasMore = !scan.isExhausted() || scan.records.length > shown.length;
    this.more.hidden = this.isBusy || this.isTailing || Boolean(this.hasFollowed) || failures.length > 0 || !hasMore;
  }
}

/**
 * @param {import("./page.js").Page} page
 * @param {string} topic
 */
export function recordBrowser(page, topic) {
  return new RecordBrowser(page, topic).element;
}
