// SPDX-License-Identifier: Apache-2.0
// The deleted topics that the brokers still have, and the dialog that brings one back.

import { call } from "./api.js";
import { openChange } from "./change.js";
import { h, link, show } from "./dom.js";
import { bytes, capitalized, count, timeInSeconds } from "./format.js";
import { ALTER_CLUSTER, offer } from "./rights.js";
import { numbers, Table, texts } from "./table.js";
import { badge, definitions, field, notice, rowButton } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */

/**
 * @param {Message} topic
 * @param {() => void} onEnd
 */
function undelete({ id, name: oldName, partitions, since }, onEnd) {
  const input = h("input", { required: true, maxlength: 249, value: oldName });
  /** @type {Parameters<typeof openChange>[2]} */
  const plan = async () => {
    const name = input.value;
    await call("CheckUndelete", { id, name });
    const preview = [
      definitions([
        ["Name", name],
        ["Deleted", timeInSeconds(since)],
        ["Partitions", count(partitions)],
      ]),
      h(
        "p",
        "muted",
        "Its records and settings come back, but not the offsets of its groups. Transactions that were open in it are aborted.",
      ),
    ];
    return {
      verb: "Undelete",
      preview,
      apply: async (tally) => {
        const { warning } = await tally.send("Undelete", { id, name }, { parts: [`the topic ${name}`] });
        return { text: ["The topic is back: ", link(name, "topics", name), `. ${warning}`] };
      },
    };
  };
  openChange(`Undelete ${oldName}`, field("Name", input), plan, onEnd);
}

/** @param {Message} topic */
function trashState({ state, isComplete }) {
  if (state === "purging") return badge("plain", "Purging");
  if (state === "deleted" && isComplete) return badge("good", "Complete");
  return [
    badge("warn", state === "deleted" ? "Incomplete" : "Unexplained"),
    h("div", "muted help", "Use ottla topic undelete."),
  ];
}

/** @param {import("./page.js").Page} page */
export function trashPage(page) {
  const notes = h("div", "stack");
  /** @type {import("./table.js").Column<Message>[]} */
  const columns = [
    texts("Topic", ({ name }) => name, "name strong"),
    { title: "State", cell: trashState },
    numbers("Deleted", ({ since }) => since, timeInSeconds),
    numbers("Expires", ({ expires }) => expires, timeInSeconds),
    numbers("Partitions", ({ partitions }) => partitions),
    numbers("On disks", ({ size }) => size, bytes),
  ];
  const action = (/** @type {Message} */ topic) =>
    topic.state === "deleted" &&
    topic.isComplete &&
    offer(
      page,
      ALTER_CLUSTER,
      rowButton("Undelete", `${topic.name} ${topic.id}`, () => undelete(topic, refresh)),
    );
  if (page.session.mayWrite) columns.push({ title: "", kind: "number", cell: action });
  const table = new Table(columns, { empty: "The trash is empty.", filter: ["Filter topics", ({ name }) => name] });
  page.render("Trash", { parent: ["Topics", "topics"] }, notes, table.element);
  const refresh = page.poll(async () => {
    const { topics, gaps } = await call("Trash");
    table.update(topics);
    show(notes, gaps.length > 0 && notice("warn", "Part of the trash is unknown", capitalized(gaps.join("; "))));
  });
}
