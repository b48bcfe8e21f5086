// SPDX-License-Identifier: Apache-2.0
// The dialogs that set and remove quotas.

import { call, checked } from "./api.js";
import { openChange } from "./change.js";
import { h } from "./dom.js";
import { byteRate } from "./format.js";
import { InputError, parseQuota } from "./input.js";
import { offer } from "./rights.js";
import { definitions, field, rowButton, select } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */
/** @typedef {[label: string, entity: {entityType: string, entityName: string | null}[]]} Scope */

/** @type {import("./rights.js").Right} */
const RIGHT = { operation: "AlterConfigs", type: "cluster" };
const OF_CLIENTS = {
  producer_byte_rate: "Produced bytes per second",
  consumer_byte_rate: "Consumed bytes per second",
  request_percentage: "Request time in percent of a core",
  controller_mutation_rate: "Created or deleted partitions per second",
};
const OF_ADDRESSES = { connection_creation_rate: "New connections per second" };

/**
 * @param {string} key
 * @param {number | undefined} value
 */
export function quotaText(key, value) {
  if (value === undefined) return "none";
  return key.endsWith("byte_rate") ? byteRate(value) : `${value}${key.endsWith("percentage") ? "%" : "/s"}`;
}

/**
 * @param {import("./change.js").Basis} basis
 * @param {Scope} scope
 * @param {[key: string, value: number | undefined][]} [wanted] undefined removes a quota; by default all are removed
 * @returns {Promise<import("./change.js").Change>}
 */
async function planQuotas(basis, [label, entity], wanted) {
  const components = entity.map(({ entityType, entityName }) => ({
    entityType,
    matchType: Number(entityName === null),
    match: entityName,
  }));
  const filter = { components, strict: true };
  const load = async () => checked(await call("DescribeClientQuotas", filter)).entries[0]?.values ?? [];
  /** @type {{key: string, value: number}[]} */
  const values = await basis.read("The quota", load);
  await basis.pin("The quota", "DescribeClientQuotas", filter);
  const present = new Map(values.map(({ key, value }) => [key, value]));
  const changes = (wanted ?? values.map(({ key }) => /** @type {const} */ ([key, undefined]))).filter(
    ([key, value]) => value !== present.get(key),
  );
  if (changes.length === 0) throw new InputError("The quotas are like this already.");
  const ops = changes.map(([key, value]) => ({ key, value: value ?? 0, remove: value === undefined }));
  const request = { entries: [{ entity, ops }] };
  checked((await call("CheckAlterClientQuotas", request)).entries[0]);
  const lines = changes.map(([key, value]) => [key, `${quotaText(key, present.get(key))} → ${quotaText(key, value)}`]);
  const rule =
    "A quota applies on each broker, to all such connections together. One for a user overrides one for a client id, and one for both overrides either.";
  return {
    verb: wanted ? "Save" : "Remove",
    preview: [definitions([["Applies to", label], ...lines], "even"), h("p", "muted", rule)],
    apply: async (tally) => {
      await tally.send("AlterClientQuotas", request, { parts: ["the quota"], results: (all) => all.entries });
      return { text: `${label}: ${changes.map(([key, value]) => `${key} is ${quotaText(key, value)}`).join(", ")}.` };
    },
  };
}

/**
 * @param {Scope[]} scopes
 * @param {() => void} [onEnd]
 */
function editQuota(scopes, onEnd) {
  const scope = select(scopes.map(([label], at) => [at, label]));
  const isAddress = scopes[0][1].some(({ entityType }) => entityType === "ip");
  const quotas = Object.entries(isAddress ? OF_ADDRESSES : OF_CLIENTS);
  const inputs = quotas.map(() => h("input", { placeholder: "Unchanged" }));
  const fields = [
    field("Applies to", scope),
    ...quotas.map(([, label], at) => field(label, inputs[at])),
    h("p", "muted", "Write bytes like 10 MiB/s, and none to remove a quota."),
  ];
  const plan = (/** @type {import("./change.js").Basis} */ basis) => {
    /** @type {[string, number | undefined][]} */
    const wanted = [];
    for (const [at, [key]] of quotas.entries()) {
      const text = inputs[at].value.trim();
      if (text) wanted.push([key, text.toLowerCase() === "none" ? undefined : parseQuota(text, key)]);
    }
    if (wanted.length === 0) throw new InputError("Type a quota, or none.");
    return planQuotas(basis, scopes[Number(scope.value)], wanted);
  };
  openChange("Set a quota", fields, plan, onEnd);
}

/**
 * @param {Page} page
 * @param {Message} client
 */
export function clientQuotaButton(page, { principal, clientId, idCount, isCut }) {
  // The page does not have the bytes of such an id.
  if (isCut || clientId.includes("\ufffd")) return false;
  const user = { entityType: "user", entityName: principal.replace(/^User:/, "") };
  const id = { entityType: "client-id", entityName: clientId };
  /** @type {Scope[]} */
  const scopes = [[`All clients of ${principal}`, [user]]];
  if (clientId && !idCount)
    scopes.unshift([`Client id ${clientId} of ${principal}`, [user, id]], [`Client id ${clientId} of any user`, [id]]);
  const open = () => editQuota(scopes);
  return offer(page, RIGHT, rowButton("Quota", `${clientId} of ${principal}`, open));
}

/**
 * For a quota that exists.
 * @param {Page} page
 * @param {Scope} scope
 * @param {() => void} onEnd
 */
export function quotaButtons(page, scope, onEnd) {
  const remove = () => openChange("Remove a quota", null, (basis) => planQuotas(basis, scope), onEnd);
  const buttons = [rowButton("Edit", scope[0], () => editQuota([scope], onEnd)), rowButton("Remove", scope[0], remove)];
  return offer(page, RIGHT, h("div", "row-actions", buttons));
}
