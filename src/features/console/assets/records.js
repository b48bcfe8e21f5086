// SPDX-License-Identifier: Apache-2.0
// Browsing, searching and tailing the records of a topic. The URL holds the search, and the record that is open.

import { groupBy } from "./api.js";
import { h, route, show } from "./dom.js";
import { count, decode, plural, ranges, time, timeInSeconds } from "./format.js";
import { parseFilter, parseInteger, parseTime } from "./input.js";
import { attempt } from "./page.js";
import { TopicRecreated } from "./ranges.js";
import { openRecord, recordRow } from "./record.js";
import { Scan } from "./scan.js";
import { Tail } from "./tail.js";
import { button, field, notice, select } from "./widgets.js";

const PAGE = 50;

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
  tailButton = h(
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
  partitionCount = 0;
  wanted = PAGE;
  isBusy = false;
  /** Whether the records in view are certain to be the first ones. */
  isComplete = false;
  /** @type {HTMLElement[]} the notices of the last read */
  failures = [];
  hasFailed = false;
  isTailing = false;
  /** @type {Tail | undefined} it begins when the scan has read the newest records */
  tail;
  isOld = false;
  /** Whether the scan or the tail has started over, because the topic was deleted and created again. */
  isRecreated = false;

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
      this.tailButton,
    );
    const titles = ["Time", "Partition", "Offset", "Key", "Value", "Headers"].map((title) =>
      h("span", title.toLowerCase(), title),
    );
    const list = h(
      "div",
      "card table record-list",
      toolbar,
      h("div", "record titles", titles),
      this.rows,
      h("footer", {}, this.status, this.more),
    );
    this.element = h("div", "stack", this.readUrl(), this.problems, list);
    this.restart(false);
    if (place.length) this.showRecord(place);
    const onOld = (/** @type {boolean} */ isOld) => {
      this.isOld = isOld;
      this.draw();
    };
    page.poll((cluster) => this.follow(cluster), 1000, { parts: [list], onOld });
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

  /** @param {import("./api.js").Cluster} cluster */
  async listPartitions(cluster) {
    const partitions = await cluster.partitions([this.topic]);
    if (partitions.length === this.partitionCount) return;
    this.partitionCount = partitions.length;
    const chosen = this.partition.value;
    this.partition.length = 1;
    for (const index of new Set([...partitions.map((_, at) => String(at)), chosen])) {
      if (index !== "") this.partition.append(h("option", { selected: index === chosen }, index));
    }
  }

  toggleTail() {
    this.isTailing = !this.isTailing;
    this.tailButton.ariaPressed = String(this.isTailing);
    this.from.value = "newest";
    if (this.tail) this.tail.isStopped = true;
    if (this.isTailing) this.restart();
    else this.draw();
  }

  async restart(isNewUrl = true) {
    const from = /** @type {import("./scan.js").Query["from"]} */ (this.from.value);
    this.isTailing &&= from === "newest";
    this.tailButton.ariaPressed = String(this.isTailing);
    for (const [name, element] of Object.entries(this.positions)) element.hidden = name !== from;
    if (this.scan) this.scan.isCancelled = true;
    if (this.tail) this.tail.isStopped = true;
    this.scan = this.tail = undefined;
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
        search: this.search.value.trim(),
        conditions: parseFilter(this.filter.value),
        isCommitted: this.isolation.value === "committed",
      });
    } catch (error) {
      for (const stale of [this.rows, this.status]) show(stale);
      this.more.hidden = true;
      return show(this.problems, await attempt(() => Promise.reject(error)));
    }
    if (isNewUrl && location.hash !== this.url()) history.pushState(null, "", this.url());
    this.wanted = PAGE;
    this.failures = [];
    this.isComplete = this.hasFailed = this.isRecreated = false;
    this.read();
  }

  /** Drops all that was read from a deleted topic, and returns a scan of the new one that has not begun. */
  startOver() {
    const { query } = /** @type {Scan} */ (this.scan);
    this.scan = new Scan({ ...query, topicId: undefined });
    this.wanted = PAGE;
    this.isRecreated = true;
    return this.scan;
  }

  /** Reads the next page, or goes on with one that was paused or has failed. */
  async read() {
    const scan = /** @type {Scan} */ (this.scan);
    if (this.isComplete) this.wanted += PAGE;
    this.isComplete = false;
    this.isBusy = true;
    this.draw();
    /** @type {boolean | undefined} */
    let isComplete;
    const onProgress = () => {
      scan.isCancelled ||= !this.page.isOpen;
      if (!scan.isCancelled) this.draw();
    };
    const load = async (/** @type {import("./api.js").Cluster} */ cluster) => {
      if (!scan.ends) await this.listPartitions(cluster);
      try {
        isComplete = await scan.fill(cluster, this.wanted, onProgress);
      } catch (error) {
        if (!(error instanceof TopicRecreated)) throw error;
        if (scan.isCancelled) return;
        scan.isCancelled = true;
        this.startOver();
        this.read();
      }
    };
    const failures = await attempt(load, this.page.session.nodeId);
    if (scan.isCancelled) return;
    this.isBusy = false;
    this.isComplete = isComplete === true;
    this.hasFailed = isComplete === undefined;
    this.failures = failures;
    if (this.isTailing && !this.hasFailed) this.tail = new Tail(scan, scan.records.slice(0, this.wanted));
    this.draw();
  }

  /** @param {import("./api.js").Cluster} cluster */
  async follow(cluster) {
    if (!this.isTailing || this.isBusy || !this.scan) return;
    if (!this.tail) return void this.read();
    const { tail } = this;
    try {
      await tail.follow(cluster);
    } catch (error) {
      if (!(error instanceof TopicRecreated)) throw error;
      if (tail.isStopped) return;
      this.tail = new Tail(this.startOver(), []);
      this.isComplete = true;
      await this.listPartitions(cluster);
      await this.follow(cluster);
    } finally {
      this.draw();
    }
  }

  /**
   * What an empty list says. It claims that there is nothing only if everything was read.
   * @param {Scan} scan
   */
  emptyText(scan) {
    if (this.isBusy) return "Reading…";
    if (this.hasFailed) return "";
    const what = scan.isSearch ? "match" : "record";
    if (!this.isComplete)
      return `No ${what} so far. ${this.tail ? "Older records were not read" : "Load more to go on"}.`;
    if (scan.errors.size + (this.tail?.skipped ?? 0) > 0) return `No ${what} in what could be read.`;
    return scan.isSearch ? "No record matches." : "There are no records here.";
  }

  /**
   * @param {Scan} scan
   * @param {number} shown
   */
  statusText(scan, shown) {
    const { errors } = this.tail ?? scan;
    const unreadable = scan.unreadable + (this.tail?.unreadable ?? 0);
    const isLive = this.tail && !this.isOld;
    const state = this.isTailing ? (isLive ? "live" : "not live") : !this.isComplete && "paused before the end";
    const parts = [
      plural(shown, "record"),
      scan.isSearch && `${count(scan.scanned)} searched`,
      unreadable > 0 && `${count(unreadable)} not readable as JSON`,
      errors.size > 0 && `${plural(errors.size, "partition")} missing`,
      this.isBusy ? "reading…" : state,
      this.tail && tailCounts(this.tail),
    ];
    return parts.filter(Boolean).join(" · ");
  }

  draw() {
    const scan = this.scan;
    if (!scan) return;
    const shown = this.tail?.records ?? scan.records.slice(0, this.wanted);
    const errors = [...groupBy((this.tail ?? scan).errors, ([, why]) => why)].map(([why, failed]) => {
      const names = failed.map(([partition]) => partition);
      const subject = names.length === 1 ? `Partition ${names[0]} is` : `Partitions ${ranges(names)} are`;
      return notice("warn", `${subject} missing`, why);
    });
    const failures = this.tail || (this.isBusy && !this.isTailing) ? [] : this.failures;
    show(
      this.problems,
      failures.map((failure) => failure.cloneNode(true)),
      this.isRecreated && recreationNotice(this.tail ? "tail" : "search"),
      this.tail && truncationNotice(this.tail),
      errors.slice(0, 3), // The status counts all.
    );
    const keyLengths = shown
      .map(({ key }) => (key ? decode(key, this.keys.value) : { text: "", kind: "" }))
      .map(({ text, kind }) => text.length + (kind ? kind.length + 4 : 0));
    this.element.style.setProperty("--key-length", String(Math.max(12, ...keyLengths)));
    show(
      this.rows,
      shown.length
        ? shown.map((record) =>
            recordRow(record, this.keys.value, () => this.showRecord([record.partition, record.offset])),
          )
        : h("div", "empty", this.emptyText(scan)),
    );
    show(this.status, this.statusText(scan, shown.length));
    const hasMore = this.hasFailed || !scan.isExhausted() || scan.records.length > shown.length;
    show(this.more, this.hasFailed ? "Try again" : "Load more");
    this.more.hidden = this.isBusy || this.isTailing || Boolean(this.tail) || !hasMore;
  }
}

/** @param {"tail" | "search"} reader */
function recreationNotice(reader) {
  const text = `The deleted topic's records are no longer shown. The ${reader} has started over in the new topic.`;
  return notice("warn", "This topic was deleted and created again", text);
}

/** @param {Tail} tail */
function truncationNotice({ truncations }) {
  if (truncations.size === 0) return false;
  const [[partition, end]] = truncations;
  const title =
    truncations.size === 1
      ? `Partition ${partition} was truncated to offset ${end}`
      : `Partitions ${ranges([...truncations.keys()])} were truncated`;
  return notice("warn", title, "The removed records are no longer shown. The tail has continued from there.");
}

/** @param {Tail} tail */
function tailCounts({ shown, skipped, unmatched, isExact, isSearch }) {
  const about = isExact ? "" : "about ";
  const parts = `${count(shown)} shown, ${about}${count(skipped)} skipped`;
  return `${about}${count(shown + skipped + unmatched)} new: ${parts}${isSearch ? `, ${count(unmatched)} not matching` : ""}`;
}

/**
 * @param {import("./page.js").Page} page
 * @param {string} topic
 * @param {string[]} place
 */
export function recordBrowser(page, topic, place) {
  return new RecordBrowser(page, topic, place).element;
}
