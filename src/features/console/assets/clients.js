// SPDX-License-Identifier: Apache-2.0
// Who loads the cluster or a topic, and the dialog that gives such a client a quota.

import { call, checked } from "./api.js";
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
import { InputError } from "./input.js";
import { quotaTable } from "./quotas.js";
import { folded, numbers, Table, texts } from "./table.js";
import { badge, definitions, field, notice, openChange, rowButton, section, select } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */

const SHOWN_TOPICS = 3;
/** @type {[key: string, label: string, format: (value: number) => string][]} */
const QUOTAS = [
  ["producer_byte_rate", "Produced bytes per second", byteRate],
  ["consumer_byte_rate", "Consumed bytes per second", byteRate],
  ["request_percentage", "Request time in percent of a core", (value) => `${value}%`],
];

/**
 * @param {string} text a number; for bytes also with KiB, MiB or GiB
 * @param {string} key
 */
function parseQuota(text, key) {
  const [, digits, unit = ""] =
    text.match(key.endsWith("rate") ? /^(\d+(?:\.\d+)?)\s*([KMG]iB)?$/ : /^(\d+(?:\.\d+)?)$/) ?? [];
  const value = Number(digits) * 1024 ** ["", "KiB", "MiB", "GiB"].indexOf(unit);
  if (value > 0 && value <= Number.MAX_SAFE_INTEGER) return unit ? Math.ceil(value) : value;
  throw new InputError(`"${text}" is not a valid quota. Write a number above 0, bytes like 10 MiB, or none.`);
}

/** @param {Message} client */
function editQuota({ principal, clientId, idCount }) {
  const user = { entityType: "user", entityName: principal.replace(/^User:/, "") };
  const id = { entityType: "client-id", entityName: clientId };
  /** @type {[label: string, entity: (typeof user)[]][]} */
  const scopes = [[`All clients of ${principal}`, [user]]];
  if (clientId && !idCount)
    scopes.unshift([`Client id ${clientId} of ${principal}`, [user, id]], [`Client id ${clientId} of any user`, [id]]);
  const scope = select(scopes.map(([label], at) => [at, label]));
  const inputs = QUOTAS.map(() => h("input", { placeholder: "Unchanged" }));
  const fields = [
    field("Applies to", scope),
    ...QUOTAS.map(([, label], at) => field(label, inputs[at])),
    h("p", "muted", "Write bytes like 10 MiB, and none to remove a quota."),
  ];
  openChange("Set a quota", fields, async () => {
    const [label, entity] = scopes[Number(scope.value)];
    const changes = QUOTAS.flatMap(([key, , format], at) => {
      const text = inputs[at].value.trim();
      return text ? [{ key, remove: text === "none", value: text === "none" ? 0 : parseQuota(text, key), format }] : [];
    });
    if (changes.length === 0) throw new InputError("Nothing has changed.");
    const apply = async () =>
      checked((await call("AlterClientQuotas", { entries: [{ entity, ops: changes }] })).entries[0]);
    const components = entity.map(({ entityType, entityName }) => ({ entityType, matchType: 0, match: entityName }));
    /** @type {Message[]} */
    const present = checked(await call("DescribeClientQuotas", { components, strict: true })).entries[0]?.values ?? [];
    const lines = changes.map(({ key, remove, value, format }) => {
      const old = present.find((one) => one.key === key);
      return [key, `${old ? format(old.value) : "none"} → ${remove ? "none" : format(value)}`];
    });
    const rule =
      "A quota applies on each broker, to all such connections together. One for a user overrides one for a client id, and one for both overrides either.";
    return {
      verb: "Save",
      preview: [definitions([["Applies to", label], ...lines], "even"), h("p", "muted", rule)],
      apply,
    };
  });
}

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
  const quota = (/** @type {Message} */ client) =>
    page.session.mayWrite &&
    !client.isCut &&
    !client.clientId.includes("\ufffd") && // The page does not have the bytes of such an id.
    rowButton("Quota", `${client.clientId} of ${client.principal}`, () => editQuota(client));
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
      "wide name",
      ({ host, software }) => [h("div", "mono nowrap", host), h("div", "muted help", software)],
    ),
    { title: "Topics", kind: "wide name", cell: topicLinks },
    numbers("CPU", ({ cpuPercent }) => cpuPercent ?? 0, cpu),
    byteColumn("Produced", "produceRate", "producedBytes"),
    byteColumn("Consumed", "consumeRate", "consumedBytes"),
    numbers("Requests", ({ requestRate }) => requestRate, recordRate, "wide"),
    {
      title: "Errors, throttling",
      kind: "wide",
      sort: ({ errorRate, throttleRate }) => -errorRate - throttleRate,
      cell: problems,
    },
    {
      title: "Seen for",
      kind: "number wide",
      sort: ({ ageMs }) => ageMs,
      cell: ({ ageMs, idleMs }) => [
        h("span", { title: timeInSeconds(Date.now() - ageMs) }, duration(ageMs / 1000)),
        idleMs > 30_000 && h("div", "muted help", `idle ${duration(idleMs / 1000)}`),
      ],
    },
  ];
  if (page.session.mayWrite) columns.push({ title: "", kind: "wide", cell: quota });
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
    section("Quotas", quotaTable(page).element),
  );
}
