// SPDX-License-Identifier: Apache-2.0
// The events of the history. Every broker has the changes of the metadata that it has seen, and its own events.

import { groupBy } from "./api.js";
import { h } from "./dom.js";
import { capitalized, timeInSeconds } from "./format.js";
import { Table, texts } from "./table.js";
import { badge } from "./widgets.js";

/** @typedef {import("./timechart.js").Mark} Mark */
/**
 * `from` and `to` are metadata offsets. A broker of 0.4.0 sends neither them nor a subject.
 * @typedef {Mark & {subject?: string, from: number, to: number}} BrokerEvent
 */

/** How far apart two brokers may see a change. Without offsets only the time tells, so the limit is lower. */
const MAX_DELAY_MS = 600_000;
const MAX_DELAY_WITHOUT_OFFSETS_MS = 5000;

/**
 * @param {BrokerEvent} known
 * @param {BrokerEvent} event of another broker
 */
function isSame(known, event) {
  const delay = Math.abs(known.time - event.time);
  if (event.subject === undefined) {
    const isWordedAlike = event.kind === "election" || event.text.startsWith("A quota") || known.text === event.text;
    return delay < MAX_DELAY_WITHOUT_OFFSETS_MS && known.kind === event.kind && isWordedAlike;
  }
  return known.subject === event.subject && known.from < event.to && event.from < known.to && delay < MAX_DELAY_MS;
}

/**
 * Each event once, the latest first, with the authors that any broker knows.
 * @param {BrokerEvent[][]} lists one for each broker
 * @returns {Mark[]}
 */
export function mergeEvents(lists) {
  const isOld = (/** @type {BrokerEvent[]} */ list) => Number(list[0]?.subject === undefined);
  /** @type {BrokerEvent[]} */
  const merged = [];
  for (const list of lists.toSorted((a, b) => isOld(a) - isOld(b))) {
    const others = [...merged];
    const bySubject = groupBy(others, ({ subject }) => subject);
    for (const event of list) {
      const candidates = event.subject === undefined ? others : (bySubject.get(event.subject) ?? []);
      const same = candidates.filter((known) => isSame(known, event));
      if (same.length === 0) merged.push({ ...event });
      for (const known of same) {
        known.values ??= event.values;
        if (event.authors && known.authors !== event.authors)
          known.authors = known.authors ? `${known.authors}; ${event.authors}` : event.authors;
      }
    }
  }
  return merged.sort((a, b) => b.time - a.time);
}

export function eventTable() {
  /** @type {Record<string, import("./widgets.js").Tone>} */
  const tones = { restart: "bad", election: "warn", setting: "info", disk: "warn", topic: "info" };
  /** @type {import("./table.js").Column<Mark>[]} */
  const columns = [
    { title: "Time", cell: ({ time }) => timeInSeconds(time) },
    { title: "Kind", kind: "wide", cell: ({ kind }) => badge(tones[kind] ?? "plain", capitalized(kind)) },
    texts(
      "Event",
      ({ text }) => text,
      "name",
      ({ text, values, authors }) => [
        h("div", {}, text),
        values && h("div", "mono help", values),
        authors && h("div", "muted help", `by ${authors}`),
      ],
    ),
  ];
  return new Table(columns, {
    empty: "Nothing has happened in this time.",
    filter: ["Filter events", ({ kind, text, values, authors }) => [kind, text, values, authors].join(" ")],
  });
}
