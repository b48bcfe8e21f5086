// SPDX-License-Identifier: Apache-2.0
// The dialog that sets or removes one setting of a topic, a group, a broker or all brokers.

import { call, checked } from "./api.js";
import { openChange } from "./change.js";
import { h } from "./dom.js";
import { settingMeaning, settingUnit } from "./format.js";
import { InputError, parseSetting } from "./input.js";
import { retentionFindings } from "./retention.js";
import { onGroup, onTopic } from "./rights.js";
import { checkbox, definitions, field, notice, select } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {{resourceType: number, resourceName: string}} Resource */
/** @typedef {{label: string, source: number, resource: Resource}} Scope where an override is stored */

const [TOPIC, BROKER] = [2, 4];
const [FROM_TOPIC, FROM_BROKER, FROM_ALL_BROKERS, FROM_DEFAULT, FROM_GROUP] = [1, 2, 3, 5, 8];
/** @type {Record<number, string>} */
const ORIGINS = {
  1: "set for the topic",
  2: "set for the broker",
  3: "set for all brokers",
  4: "from the broker's file",
  5: "the default",
  8: "set for the group",
};

/** @type {Record<string, (before: string, after: string) => string | false>} what else can cost records */
const RISKS = {
  "remote.storage.enable": (before, after) =>
    before === "true" && after === "false" && "The segments in the remote store are deleted, with their records.",
  "unclean.leader.election.enable": (before, after) =>
    before !== "true" && after === "true" && "A replica that lacks acknowledged records may become the leader.",
  "ottla.trash.retention.ms": (before, after) =>
    Number(after) < Number(before || Infinity) && "Topics that have been in the trash for longer are purged.",
  "ottla.backup.retention.ms": (before, after) => Number(after) < Number(before) && "Older restore points are deleted.",
  "ottla.remote.retention.paused": (before, after) =>
    before === "true" && after === "false" && "Retention deletes the records that it has left during the pause.",
};

/**
 * @param {Resource} resource
 * @returns {import("./rights.js").Right}
 */
export function rightToAlter({ resourceType, resourceName }) {
  if (resourceType === BROKER) return { operation: "AlterConfigs", type: "cluster" };
  return (resourceType === TOPIC ? onTopic : onGroup)("AlterConfigs", resourceName);
}

/**
 * @param {Resource} resource
 * @returns {Scope[]}
 */
function scopesOf(resource) {
  const { resourceType, resourceName } = resource;
  if (resourceType === TOPIC) return [{ label: `Topic ${resourceName}`, source: FROM_TOPIC, resource }];
  if (resourceType !== BROKER) return [{ label: `Group ${resourceName}`, source: FROM_GROUP, resource }];
  return [
    { label: `Broker ${resourceName}`, source: FROM_BROKER, resource },
    { label: "All brokers", source: FROM_ALL_BROKERS, resource: { resourceType, resourceName: "" } },
  ];
}

/**
 * The values of a setting that apply at a scope, the strongest first, in the unit of the setting.
 * @param {Message} setting
 * @param {Scope} scope
 * @returns {{value: string | null, source: number}[]}
 */
function levelsAt({ name, value: shown, configSource, synonyms }, scope) {
  if (synonyms.length === 0 && shown !== null) return [{ value: shown, source: configSource }];
  return synonyms
    .filter((/** @type {Message} */ { source }) => scope.source !== FROM_ALL_BROKERS || source !== FROM_BROKER)
    .map((/** @type {Message} */ { name: own, value, source }) => {
      const factor = Number(settingUnit(own)) / Number(settingUnit(name));
      return { source, value: factor > 1 && Number(value) > 0 ? String(Number(value) * factor) : value };
    });
}

/**
 * @param {Message} setting
 * @param {{value: string | null, source: number} | undefined} level
 */
function levelText({ name, isSensitive }, level) {
  if (!level) return h("span", "muted", "not set, so the default applies");
  const meaning = level.value === "-1" && name.includes("retention") ? "no limit" : settingMeaning(name, level.value);
  const value = isSensitive || level.value === null ? "a hidden value" : level.value || "(empty)";
  return [
    h("span", "strong", meaning || value),
    meaning && !meaning.startsWith(`${value} `) && h("span", "mono", ` (${value})`),
    h("span", "muted", `, ${ORIGINS[level.source] ?? ORIGINS[FROM_DEFAULT]}`),
  ];
}

/**
 * @param {import("./change.js").Basis} basis
 * @param {{resource: Resource, name: string, node: number | undefined}} shown
 * @param {Scope} scope
 * @param {string | null} value null removes the override
 * @returns {Promise<import("./change.js").Change>}
 */
async function planSetting(basis, { resource, name, node }, scope, value) {
  if (resource.resourceType === TOPIC) await basis.partitions(resource.resourceName);
  const request = { resources: [{ ...resource, configurationKeys: [name] }], includeSynonyms: true };
  /** @type {Message} */
  const setting = await basis.read(
    "The setting",
    async () => checked((await call("DescribeConfigs", request, node)).results[0]).configs[0],
  );
  const levels = levelsAt(setting, scope);
  const hasOverride = levels[0]?.source === scope.source;
  if (value === null && !hasOverride) {
    const origin = levels.length > 0 ? ` Its value is ${ORIGINS[levels[0].source]}.` : "";
    throw new InputError(`There is no override to remove here.${origin}`);
  }
  if (hasOverride && value !== null && value === levels[0].value) throw new InputError("It has this value already.");
  const configs = [{ name, configOperation: value === null ? 1 : 0, value }];
  const change = { resources: [{ ...scope.resource, configs }] };
  checked((await call("CheckAlterConfigs", change, node)).responses[0]);

  const next = value === null ? levels[1] : { value, source: scope.source };
  const findings = await retentionFindings(resource, name, next?.value ?? "-1", node);
  const [before, after] = [levels[0], next].map((level) => level?.value?.trim().toLowerCase() ?? "");
  const risk = Object.hasOwn(RISKS, name) && next && RISKS[name](before, after);
  const isShadowed = scope.source === FROM_ALL_BROKERS && setting.configSource === FROM_BROKER;
  const preview = [
    definitions([
      ["Applies to", scope.label],
      ["Now", levelText(setting, levels[0])],
      ["Afterwards", levelText(setting, next)],
    ]),
    isShadowed && notice("info", `Broker ${resource.resourceName} keeps its own value`, "Its override comes first."),
    risk && notice("warn", "This can lose records", risk),
    ...findings.map((one) => one.notice),
  ];
  return {
    preview,
    verb: value === null ? "Remove the override" : "Save",
    confirmation:
      findings.some(({ isLoss }) => isLoss) &&
      (resource.resourceType === TOPIC
        ? ["Type the topic's name to confirm", resource.resourceName]
        : ["Type the setting's name to confirm", name]),
    apply: async (tally) => {
      await tally.send("IncrementalAlterConfigs", change, { node, parts: [name], results: (all) => all.responses });
      return { text: [`${name} is now `, ...[levelText(setting, next)].flat(), "."] };
    },
  };
}

/**
 * @param {Resource} resource
 * @param {Message} setting
 * @param {number | undefined} node
 * @param {() => void} onEnd
 */
export function editSetting(resource, { name, value, isSensitive, configSource, documentation }, node, onEnd) {
  const scopes = scopesOf(resource);
  const scope = select(scopes.map(({ label }, at) => [at, label]));
  scope.value = String(Number(resource.resourceType === BROKER && configSource === FROM_ALL_BROKERS));
  const input = h("input", {
    value: value ?? "",
    type: isSensitive ? "password" : "text",
    autocomplete: isSensitive ? "new-password" : "off",
  });
  let isEdited = false;
  for (const control of [input, scope])
    control.addEventListener("input", () => {
      isEdited = true;
    });
  const reset = checkbox("Remove the override", () => {
    input.disabled = reset.input.checked;
  });
  const fields = [
    h("p", "muted", documentation),
    scopes.length > 1 && field("Applies to", scope),
    field("Value", input),
    reset.element,
  ];
  const plan = (/** @type {import("./change.js").Basis} */ basis) => {
    // The field is empty also for a value that is hidden.
    if (!reset.input.checked && (!isEdited || (value === null && input.value === "")))
      throw new InputError("Type a new value, or remove the override.");
    const wanted = reset.input.checked ? null : isSensitive ? input.value : parseSetting(name, input.value);
    return planSetting(basis, { resource, name, node }, scopes[Number(scope.value)], wanted);
  };
  openChange(`Edit ${name}`, fields, plan, onEnd);
}
