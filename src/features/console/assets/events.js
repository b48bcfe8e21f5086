// SPDX-License-Identifier: Apache-2.0
// The events of the history. Every broker has the changes of the metadata that it has seen, and its own events.

import { groupBy } from "./api.js";
import { h } from "./dom.js";
import { capitalized, timeInSeconds } from "./format.js";
import { Table, texts } from "./table.js";
import { badge } from "./widgets.js";

/** @typedef {import("./timechart.js").Mark} Mark */
/**
 * `from` and `to` are metadata offsets. They are equal for what a broker has observed itself.
 * A broker of 0.4.0 sends neither them nor a subject.
 * @typedef {Mark & {subject?: string, from: number, to: number}} BrokerEvent
 */

/** How far apart two brokers may see a change. Without offsets only the time tells, so the limit is lower. */
const MAX_DELAY_MS = 600_000;
const MAX_DELAY_WITHOUT_OFFSETS_MS = 5000;
const MAX_OBSERVATION_DELAY_MS = 15_000;

/**
 * Whether it is a fault that several brokers may have observed, such as the loss of the controller.
 * @param {BrokerEvent} event
 */
function isObservation({ subject, from, to }) {
  return Boolean(subject) && from === to;
}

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
  if (isObservation(event)) return delay < MAX_OBSERVATION_DELAY_MS;
  return known.subject === event.subject && known.from < event.to && event.from < known.to && delay < MAX_DELAY_MS;
}

/**
 * Each event once, the latest first, with the earliest time and the authors that any broker knows.
 * @param {BrokerEvent[][]} lists one for each broker
 * @param {number[]} nodes those brokers
 * @returns {Mark[]}
 */
export function mergeEvents(lists, nodes) {
  const isOld = (/** @type {BrokerEvent[]} */ list) => Number(list[0]?.subject === undefined);
  /** @type {BrokerEvent[]} */
  const merged = [];
  for (const list of lists.toSorted((a, b) => isOld(a) - isOld(b))) {
    const node = nodes[lists.indexOf(list)];
    const others = [...merged];
    const bySubject = groupBy(others, ({ subject }) => subject);
    for (const event of list) {
      const candidates = event.subject === undefined ? others : (bySubject.get(event.subject) ?? []);
      const same = candidates.filter((known) => isSame(known, event) && !known.seenBy?.includes(node));
      if (same.length === 0) merged.push({ ...event, seenBy: isObservation(event) ? [node] : undefined });
      for (const known of isObservation(event) ? same.slice(0, 1) : same) {
        // A broker that was paused or cut off finds a change late.
        known.time = Math.min(known.time, event.time);
        known.seenBy?.push(node);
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
    { title: "Kind", cell: ({ kind }) => badge(tones[kind] ?? "plain", capitalized(kind)) },
    texts(
      "Event",
      ({ text }) => text,
      "name",
      ({ text, values, authors, seenBy }) => [
        h("div", {}, text),
        values && h("div", "mono help", values),
        authors && h("div", "muted help", `by ${authors}`),
        seenBy && h("div", "muted help", `seen by broker${seenBy.length > 1 ? "s" : ""} ${seenBy.join(", ")}`),
      ],
    ),
  ];
  return new Table(columns, {
    empty: "Nothing has happened in this time.",
    filter: ["Filter events", ({ kind, text, values, authors }) => [kind, text, values, authors].join(" ")],
  });
}
