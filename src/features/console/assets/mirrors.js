// SPDX-License-Identifier: Apache-2.0
// The mirrors that copy other clusters into this one, and the partitions, groups and settings of each.

import { call } from "./api.js";
import { h, link, show } from "./dom.js";
import { capitalized, count, duration } from "./format.js";
import { numbers, Table, texts } from "./table.js";
import { badge, definitions, notice, section } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./table.js").Column<Message>} Column */

/** @type {Record<string, import("./widgets.js").Tone>} */
const TONES = {
  mirroring: "good",
  mirrored: "good",
  paused: "warn",
  ahead: "warn",
  stopped: "bad",
  stalled: "bad",
  waiting: "warn",
};
/** @type {Record<string, import("./widgets.js").Tone>} */
const SEVERITY_TONES = { obstacle: "bad", loss: "bad", note: "warn" };
const LATE_SECONDS = 60;

/** @param {Message} row */
function stateBadge({ state, stalled, lag_seconds: seconds }) {
  if (stalled === true) return badge("bad", "Stalled");
  if (state === "mirroring" && seconds >= LATE_SECONDS) return badge("warn", "Behind");
  return badge(TONES[state] ?? "plain", capitalized(state));
}

/**
 * @param {string} title
 * @param {string} field null where it is not known
 * @returns {Column}
 */
function amount(title, field, format = count) {
  return numbers(title, (row) => row[field] ?? undefined, format);
}

/**
 * @param {string} title
 * @param {string} field
 * @param {string} route
 * @returns {Column}
 */
function linked(title, field, route) {
  return { ...texts(title, (row) => row[field], "name strong"), cell: (row) => link(row[field], route, row[field]) };
}

/** @type {Column} */
const STATE = texts("State", (row) => row.state, "", stateBadge);
/** @type {Column} */
const REASON = texts("Reason", (row) => row.reason ?? "", "name");

/** @param {import("./page.js").Page} page */
export function mirrorsPage(page) {
  /** @type {Column[]} */
  const columns = [
    linked("Mirror", "mirror", "mirrors"),
    texts("Source", (row) => row.source, "name"),
    STATE,
    amount("Topics", "topics"),
    amount("Lag", "lag"),
    amount("Behind by", "lag_seconds", duration),
    amount("Problems", "problems"),
    REASON,
  ];
  const table = new Table(columns, { empty: "This cluster mirrors no other." });
  const hint = h("p", "muted", h("code", {}, "ottla mirror"), " creates, pauses and promotes mirrors.");
  page.render("Mirrors", {}, table.element, hint);
  page.poll(async () => table.update((await call("Mirrors")).mirrors));
}

/**
 * @param {import("./page.js").Page} page
 * @param {string} name
 */
export function mirrorPage(page, name) {
  const partitions = new Table(
    [
      linked("Topic", "topic", "topics"),
      amount("Partition", "partition"),
      STATE,
      amount("Source end", "source_end"),
      amount("Log end", "log_end"),
      amount("Lag", "lag"),
      amount("Behind by", "lag_seconds", duration),
      REASON,
    ],
    { empty: "No topic of the source matches yet.", filter: ["Filter topics", (row) => row.topic], keepsOrder: true },
  );
  const groups = new Table(
    [linked("Group", "group", "groups"), STATE, amount("Age of offsets", "age_seconds", duration), REASON],
    { empty: "No group of the source has offsets in these topics." },
  );
  const findings = new Table(
    [
      texts(
        "Severity",
        (row) => row.severity,
        "",
        ({ severity }) => badge(SEVERITY_TONES[severity] ?? "plain", capitalized(severity)),
      ),
      texts("Finding", (row) => row.finding, "name"),
      texts("Cure", (row) => row.cure, "name"),
    ],
    { empty: "The comparison with the source has found no difference.", keepsOrder: true },
  );
  const notes = h("div", "stack");
  const settings = h("div", {});
  const sections = [
    section("What changes if the clients switch now", findings.element),
    section("Partitions", partitions.element),
    section("Groups", groups.element),
    section("Settings", settings),
  ];
  page.render(name, { parent: ["Mirrors", "mirrors"] }, notes, ...sections);
  page.poll(async () => {
    /** @type {{partitions: Message[], groups: Message[], settings: Message[], notes: string[], findings?: Message[]}} */
    const report = await call("Mirrors", { name });
    partitions.update(report.partitions.sort((a, b) => Number(b.reason !== "") - Number(a.reason !== "")));
    groups.update(report.groups);
    show(settings, definitions(report.settings.filter((one) => one.value).map((one) => [one.name, one.value])));
    const found = report.findings ?? [];
    findings.update(found);
    // The notes repeat the findings for the command line.
    const repeated = new Set(found.map(({ finding, cure }) => (cure ? `${finding}: ${cure}` : finding)));
    const lines = report.notes.filter((text) => !repeated.has(text)).map((text) => h("div", {}, text));
    show(notes, lines.length > 0 && notice("warn", "This list is incomplete", ...lines));
  });
}
