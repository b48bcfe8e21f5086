// SPDX-License-Identifier: Apache-2.0
// Browsing, searching and tailing the records of a topic. The URL holds the search, and the record that is open.

import { Cluster } from "./api.js";
import { h, route, show } from "./dom.js";
import { count, decode, plural, time, timeInSeconds } from "./format.js";
import { parseFilter, parseInteger, parseTime } from "./input.js";
import { attempt } from "./page.js";
import { openRecord, recordRow } from "./record.js";
import { Scan } from "./scan.js";
import { button, field, notice, select } from "./widgets.js";

const PAGE = 50;
const TAIL = 100;

class RecordBrowser {
  from = select([
    ["newest", "Newest"],
    ["oldest", "Oldest"],
    ["offset", "From offset"],
    ["time", "From time"],
  ]);
  offset = h("input", { inputmode: "numeric", value: 0, size: 12 });
  time = h("input", { value: timeInSeconds(Date.now() - 3_600_000), class: "timestamp" });
  partition = select([["", "All"]]);
  isolation = select([
    ["uncommitted", "All records"],
    ["committed", "Committed only"],
  ]);
  search = h("input", { type: "search", placeholder: "Text in a key, value or header" });
  filter = h("input", { type: "search", placeholder: 'total > 100 and status = "paid"', spellcheck: "false" });
  keys = select([
    ["auto", "Automatic"],
    ["text", "Text"],
    ["integer", "Integer"],
    ["hex", "Hex"],
  ]);
  /** By their names in the URL. */
  controls = {
    from: this.from,
    offset: this.offset,
    time: this.time,
    partition: this.partition,
    isolation: this.isolation,
    search: this.search,
    filter: this.filter,
    keys: this.keys,
  };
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
   * @param {string[]} place the partition and offset of a record to open
   */
  constructor(page, topic, place) {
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
      field("Keys as", this.keys),
    ];
    for (const one of fields) one.addEventListener("change", () => this.restart());
    const searches = [field("Search", this.search), field("JSON filter", this.filter)].map((one) =>
      h("div", "grow", one),
    );
    const toolbar = h(
      "form",
      { class: "toolbar", submit },
      fields,
      h("div", "break"),
      searches,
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
    this.element = h("div", "stack", this.readUrl(), this.problems, list);
    this.listPartitions();
    this.restart(false);
    if (place.length) this.showRecord(place);
    page.poll((cluster) => this.follow(cluster), 1000);
  }

  /** Fills in the form, and returns a notice for each parameter that means nothing. */
  readUrl() {
    return [...new URLSearchParams(location.hash.replace(/^[^?]*/, ""))].flatMap(([name, value]) => {
      const control = Object.entries(this.controls).find(([known]) => known === name)?.[1];
      if (control === this.partition && /^\d+$/.test(value)) this.partition.append(h("option", {}, value));
      const isAllowed =
        !(control instanceof HTMLSelectElement) || [...control.options].some((one) => one.value === value);
      if (!control || !isAllowed) return [notice("warn", "A part of this link is ignored", `${name}=${value}`)];
      control.value = value;
      return [];
    });
  }

  /** @param {(string | number)[]} place */
  url(place = []) {
    const given = Object.entries(this.controls).filter(([name, control]) => {
      if (name in this.positions) return name === this.from.value;
      return control instanceof HTMLSelectElement ? control.selectedIndex > 0 : control.value !== "";
    });
    const query = String(new URLSearchParams(given.map(([name, { value }]) => [name, value])));
    return route("topics", this.topic, "records", ...place) + (query && `?${query}`);
  }

  /** @param {(string | number)[]} place */
  showRecord(place) {
    history.replaceState(null, "", this.url(place));
    const shown = location.hash;
    openRecord(this.topic, place, this.keys.value).addEventListener(
      "close",
      () => location.hash === shown && history.replaceState(null, "", this.url()),
    );
  }

  async listPartitions() {
    const partitions = await new Cluster().partitions([this.topic]).catch(() => []);
    const chosen = this.partition.value;
    this.partition.length = 1;
    for (const index of new Set([...partitions.map((_, at) => String(at)), chosen])) {
      if (index !== "") this.partition.append(h("option", { selected: index === chosen }, index));
    }
  }

  toggleTail() {
    this.isTailing = !this.isTailing;
    this.tail.ariaPressed = String(this.isTailing);
    this.from.value = "newest";
    if (this.isTailing) this.restart();
    else this.draw();
  }

  async restart(isNewUrl = true) {
    const from = /** @type {import("./scan.js").Query["from"]} */ (this.from.value);
    this.isTailing &&= from === "newest";
    this.tail.ariaPressed = String(this.isTailing);
    for (const [name, element] of Object.entries(this.positions)) element.hidden = name !== from;
    if (this.scan) this.scan.isCancelled = true;
    this.scan = undefined;
    try {
      const position =
        from === "time"
          ? parseTime(this.time.value)
          : from === "offset"
            ? parseInteger(this.offset.value, "The offset")
            : 0;
      if (from === "time") this.time.value = time(position); // With its zone, a link means the same everywhere.
      this.scan = new Scan({
        topic: this.topic,
        partition: this.partition.value === "" ? undefined : Number(this.partition.value),
        from,
        position,
        search: this.search.value,
        conditions: parseFilter(this.filter.value),
        isCommitted: this.isolation.value === "committed",
      });
    } catch (error) {
      for (const stale of [this.rows, this.status]) show(stale);
      this.more.hidden = true;
      return show(this.problems, await attempt(() => Promise.reject(error)));
    }
    if (isNewUrl && location.hash !== this.url()) history.pushState(null, "", this.url());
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
    const scan = this.scan;
    if (!scan) return;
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
    const keyLengths = shown
      .map(({ key }) => (key ? decode(key, this.keys.value) : { text: "", kind: "" }))
      .map(({ text, kind }) => text.length + (kind ? kind.length + 4 : 0));
    this.element.style.setProperty("--key-length", String(Math.max(12, ...keyLengths)));
    const nothing = failures.length ? "" : scan.isSearch ? "No record matches." : "There are no records here.";
    show(
      this.rows,
      shown.length
        ? shown.map((record) =>
            recordRow(record, this.keys.value, () => this.showRecord([record.partition, record.offset])),
          )
        : h("div", "empty", this.isBusy ? "Reading…" : nothing),
    );
    const parts = [
      plural(shown.length, "record"),
      scan.isSearch && `${count(scan.scanned)} searched`,
      scan.unreadable > 0 && `${count(scan.unreadable)} not readable as JSON`,
      scan.errors.size > 0 && `${plural(scan.errors.size, "partition")} missing`,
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
 * @param {string[]} place
 */
export function recordBrowser(page, topic, place) {
  return new RecordBrowser(page, topic, place).element;
}
