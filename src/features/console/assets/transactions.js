// SPDX-License-Identifier: Apache-2.0
// The transactional ids that the coordinators know, with the age and partitions of their open transactions.

import { chunks } from "./api.js";
import { h, link } from "./dom.js";
import { count, duration } from "./format.js";
import { folded, numbers, Table, texts } from "./table.js";
import { badge, checkbox } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */

/** @param {Message} transaction */
function isOpen({ transactionState: state }) {
  return state === "Ongoing" || state.startsWith("Prepare");
}

/** @param {Message} transaction */
function searchText({ transactionalId, transactionState, producerId, topics = [] }) {
  return [
    transactionalId,
    transactionState,
    producerId,
    ...topics.map((/** @type {Message} */ { topic }) => topic),
  ].join(" ");
}

/**
 * @param {import("./page.js").Page} page
 * @param {string} [filter] what the filter starts with
 */
export function transactionsPage(page, filter) {
  const onlyOpen = checkbox("Only open", () => refresh());
  const age = (/** @type {Message} */ one) =>
    one.transactionStartTimeMs >= 0 ? Math.max(0, Date.now() - one.transactionStartTimeMs) / 1000 : undefined;
  /** @type {import("./table.js").Column<Message>[]} */
  const columns = [
    texts("Transactional id", (one) => one.transactionalId, "name strong"),
    texts(
      "State",
      (one) => one.transactionState,
      "",
      (one) =>
        badge(
          isOpen(one) ? "info" : one.transactionState === "CompleteCommit" ? "good" : "plain",
          one.transactionState,
        ),
    ),
    numbers("Open for", age, duration),
    numbers("Timeout", (one) => one.transactionTimeoutMs / 1000, duration),
    {
      title: "Partitions",
      kind: "name",
      cell: ({ topics = [] }) =>
        folded(
          topics.map((/** @type {Message} */ { topic, partitions }) =>
            h("div", {}, link(topic, "topics", topic), h("span", "muted", ` × ${count(partitions.length)}`)),
          ),
          5,
        ),
    },
    numbers("Producer id", (one) => one.producerId, String),
    numbers("Coordinator", (one) => one.coordinator, String),
  ];
  const table = new Table(columns, {
    empty: "There are no transactional ids to show.",
    filter: ["Filter by id or topic", searchText, filter],
    tools: onlyOpen.element,
    keepsOrder: true,
  });
  const hint = h(
    "p",
    "muted",
    "An open transaction holds back read_committed consumers until it ends or times out. ",
    h("code", {}, "ottla txn abort ID"),
    " ends one now.",
  );
  page.render("Transactions", {}, table.element, hint);
  const refresh = page.poll(async (cluster) => {
    const lists = await cluster.listOnAll("ListTransactions", "__transaction_state");
    const loading = lists.map(async ({ node, result }) => {
      /** @type {Map<string, Message>} */
      const known = new Map(
        result.transactionStates.map((/** @type {Message} */ one) => [
          one.transactionalId,
          { ...one, coordinator: node },
        ]),
      );
      for (const some of chunks([...known.values()].filter(isOpen), 200)) {
        const described = await cluster.on(node, "DescribeTransactions", {
          transactionalIds: some.map((one) => one.transactionalId),
        });
        for (const one of described?.transactionStates ?? []) {
          if (!one.errorCode && isOpen(one)) known.set(one.transactionalId, { ...one, coordinator: node });
        }
      }
      return [...known.values()];
    });
    const all = (await Promise.all(loading)).flat().filter((one) => !onlyOpen.input.checked || isOpen(one));
    table.update(
      all.sort((a, b) => (age(b) ?? -1) - (age(a) ?? -1) || a.transactionalId.localeCompare(b.transactionalId)),
    );
  });
}
