// SPDX-License-Identifier: Apache-2.0
// Who loads the cluster or a topic.

import { call } from "./api.js";
import { h, link, show } from "./dom.js";
import {
  byteRate,
  bytes,
  capitalized,
  count,
  cpu,
  duration,
  latency,
  plural,
  recordRate,
  timeInSeconds,
} from "./format.js";
import { clientQuotaButton } from "./quota_changes.js";
import { quotaTable } from "./quotas.js";
import { folded, numbers, Table, texts } from "./table.js";
import { badge, notice, section } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */

const SHOWN_TOPICS = 3;

/** @param {Message} client */
function topicLinks({ topics, topicCount }) {
  const lines = topics.map((/** @type {Message} */ { name, produces, consumes }) =>
    h(
      "div",
      {},
      h("span", "muted", `${[produces && "writes", consumes && "reads"].filter(Boolean).join(", ")} `),
      link(name, "topics", name, "clients"),
    ),
  );
  return [
    ...folded(lines, SHOWN_TOPICS),
    topicCount > lines.length && h("div", "muted", `and ${count(topicCount - lines.length)} that are not listed`),
  ];
}

/** @param {Message} client */
function problems({ errors, errorRate, lastError, throttleMs, throttleRate }) {
  return [
    throttleMs > 0 && h("div", {}, badge(throttleRate > 0 ? "warn" : "plain", `Throttled ${latency(throttleMs)}`)),
    errors > 0 &&
      h(
        "div",
        {},
        badge(errorRate > 0 ? "bad" : "plain", `${count(errors)} failed`),
        h("div", "muted help", lastError.toLowerCase().replaceAll("_", " ")),
      ),
  ];
}

/**
 * @param {string} title
 * @param {string} rate
 * @param {string} total
 * @returns {import("./table.js").Column<Message>}
 */
function byteColumn(title, rate, total) {
  const cell = (/** @type {Message} */ client) =>
    client[total] ? [byteRate(client[rate]), h("div", "muted help", bytes(client[total]))] : "–";
  return { title, kind: "number", sort: (client) => client[rate], cell };
}

/**
 * @param {Page} page
 * @param {string} [topic] only its clients, with their bytes in it
 */
export function clientTable(page, topic) {
  const quota = (/** @type {Message} */ client) => clientQuotaButton(page, client);
  /** @type {import("./table.js").Column<Message>[]} */
  const columns = [
    texts(
      "Client",
      ({ clientId }) => clientId,
      "name",
      (client) => [
        h("div", "strong", client.clientId || "(no id)", client.isCut && "…"),
        client.idCount > 0 && h("div", "muted help", `${plural(client.idCount, "id")} like ${client.sampleId}`),
        h("div", "muted help", client.principal),
      ],
    ),
    texts(
      "Address, software",
      ({ host }) => host,
      "name",
      ({ host, software }) => [h("div", "mono nowrap", host), h("div", "muted help", software)],
    ),
    { title: "Topics", kind: "name", cell: topicLinks },
    numbers("CPU", ({ cpuPercent }) => cpuPercent ?? 0, cpu),
    byteColumn("Produced", "produceRate", "producedBytes"),
    byteColumn("Consumed", "consumeRate", "consumedBytes"),
    numbers("Requests", ({ requestRate }) => requestRate, recordRate),
    {
      title: "Errors, throttling",
      sort: ({ errorRate, throttleRate }) => -errorRate - throttleRate,
      cell: problems,
    },
    {
      title: "Seen for",
      kind: "number",
      sort: ({ ageMs }) => ageMs,
      cell: ({ ageMs, idleMs }) => [
        h("span", { title: timeInSeconds(Date.now() - ageMs) }, duration(ageMs / 1000)),
        idleMs > 30_000 && h("div", "muted help", `idle ${duration(idleMs / 1000)}`),
      ],
    },
  ];
  if (page.session.mayWrite) columns.push({ title: "", cell: quota });
  const words = (/** @type {Message} */ { clientId, sampleId, principal, host, software, topics }) =>
    [clientId, sampleId, principal, host, software, ...topics.map((/** @type {Message} */ { name }) => name)].join(" ");
  const table = new Table(columns, {
    empty: `No client has used this ${topic ? "topic" : "cluster"} in the last 15 minutes.`,
    filter: ["Filter clients", words],
    keepsOrder: true,
  });
  const notes = h("div", "stack");
  page.poll(
    async () => {
      const { gaps, cluster } = await call("Clients", { topic });
      table.update(cluster.ottlaClients ?? []);
      show(
        notes,
        gaps.length > 0 &&
          notice(
            "info",
            "This list is not complete",
            gaps.map((/** @type {string} */ gap) => `${capitalized(gap)}. `),
          ),
      );
    },
    undefined,
    { parts: [table.element] },
  );
  return h("div", "stack", notes, table.element);
}

/** @param {Page} page */
export function clientsPage(page) {
  page.render(
    "Clients",
    { actions: h("span", "muted", "Busiest first, by the estimated CPU use of the last 10 to 20 s") },
    clientTable(page),
    section("Quotas", quotaTable(page)),
  );
}
