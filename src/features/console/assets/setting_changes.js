// SPDX-License-Identifier: Apache-2.0
// The dialog that sets or removes one setting of a topic, a group, a broker or all brokers.

import { call, checked, groupBy } from "./api.js";
import { openChange, StalePreview } from "./change.js";
import { h } from "./dom.js";
import { settingMeaning, settingUnit } from "./format.js";
import { InputError, parseSetting } from "./input.js";
import { loss, retentionKey, retentionOutlook, retentionSettings } from "./retention.js";
import { onGroup, onTopic } from "./rights.js";
import { checkbox, definitions, field, notice, select } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {{resourceType: number, resourceName: string}} Resource */
/** @typedef {{label: string, source: number, resource: Resource}} Scope where an override is stored */
/** @typedef {{value: string | null, source: number}} Level */
/** @typedef {{resource: Resource, name: string, node: number | undefined}} Shown a setting as a page shows it */
/** @typedef {Shown & {scope: Scope, value: string | null}} Edit a null value removes the override */
/** @typedef {{node: number | undefined, level?: Level, isShadowed?: boolean}} Effect on one broker; `level` may be unknown */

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

/**
 * The broker settings that apply while no setting in milliseconds is set, the strongest first. DescribeConfigs then
 * leaves them out of the synonyms, as in Kafka.
 * @type {[names: RegExp, fallbacks: string[]][]}
 */
const FALLBACKS = [
  [/^(log\.)?retention\.ms$/, ["log.retention.minutes", "log.retention.hours"]],
  [/^(segment|log\.roll)\.ms$/, ["log.roll.hours"]],
  [/^(segment|log\.roll)\.jitter\.ms$/, ["log.roll.jitter.hours"]],
];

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
 * @returns {Level[]}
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
 * @param {Level | undefined} level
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
 * A setting with all its synonyms, unless they take a broker's settings that the user may not see.
 * @param {Shown} shown
 * @returns {Promise<Message>}
 */
async function describe({ resource, name, node }) {
  const ask = async (/** @type {Resource} */ owner, /** @type {string[]} */ configurationKeys) => {
    const request = { resources: [{ ...owner, configurationKeys }], includeSynonyms: true };
    return (await call("DescribeConfigs", request, node)).results[0];
  };
  const [setting] = checked(await ask(resource, [name])).configs;
  const fallbacks = FALLBACKS.find(([names]) => names.test(name))?.[1];
  const isWhole = setting.synonyms.some((/** @type {Message} */ { source }) => source !== FROM_TOPIC);
  if (!fallbacks || isWhole || node === undefined) return setting;
  /** @type {{configs: Message[]}} */
  const { configs } = await ask({ resourceType: BROKER, resourceName: String(node) }, fallbacks);
  const weaker = fallbacks.flatMap((one) => configs.find((config) => config.name === one)?.synonyms ?? []);
  return { ...setting, synonyms: [...setting.synonyms, ...weaker] };
}

/**
 * The value that applies afterwards. Each broker has its own defaults, so all are asked where that matters.
 * @param {Edit} edit
 * @returns {Promise<Effect[]>}
 */
async function effectsOf({ resource, name, node: shownNode, scope, value }) {
  const wanted = { value, source: scope.source };
  if (value !== null && !retentionKey(resource, name)) return [{ node: shownNode, level: wanted }];
  /** @type {(number | undefined)[]} */
  const nodes = [FROM_TOPIC, FROM_ALL_BROKERS].includes(scope.source)
    ? (await call("Metadata", { topics: [] })).brokers.map((/** @type {Message} */ { nodeId }) => nodeId)
    : [shownNode];
  const effects = nodes.map(async (node) => {
    const own = resource.resourceType === BROKER ? { ...resource, resourceName: String(node) } : resource;
    const setting = await describe({ resource: own, name, node }).catch(() => undefined);
    if (!setting) return { node };
    const levels = levelsAt(setting, scope);
    const level = value === null ? levels[Number(levels[0]?.source === scope.source)] : wanted;
    return { node, level, isShadowed: scope.source === FROM_ALL_BROKERS && setting.configSource === FROM_BROKER };
  });
  return Promise.all(effects);
}

/**
 * Works out what applies afterwards, what is lost, and the values of other settings that this follows from.
 * @param {Edit} edit
 * @param {Level | undefined} present
 */
async function outlookOf(edit, present) {
  const { resource, name } = edit;
  const effects = await effectsOf(edit);
  const known = effects.flatMap(({ node, level, isShadowed }) =>
    typeof level?.value === "string" && !isShadowed ? { node: Number(node), value: level.value } : [],
  );
  const key = retentionKey(resource, name);
  /** @type {Awaited<ReturnType<typeof retentionOutlook>>} */
  const { findings, grounds } = key
    ? await retentionOutlook(resource, key, known)
    : { findings: [], grounds: new Map() };
  const isRisky = Object.hasOwn(RISKS, name);
  const plain = (/** @type {string | null | undefined} */ text) => text?.trim().toLowerCase() ?? "";
  const risk = isRisky && known.map(({ value }) => RISKS[name](plain(present?.value), plain(value))).find(Boolean);
  if (risk) findings.unshift(loss("This can lose records", risk));
  if ((key || isRisky) && effects.some(({ level }) => typeof level?.value !== "string")) {
    const why = "A broker did not respond, does not report its default, or you may not see the brokers' settings.";
    findings.unshift(loss("The console cannot tell which value will apply", `Records may be lost for good. ${why}`));
  }
  return { effects, findings, grounds, losses: new Set(findings.flatMap(({ losses }) => losses)) };
}

/**
 * @param {Awaited<ReturnType<typeof outlookOf>>} previewed
 * @param {Awaited<ReturnType<typeof outlookOf>>} present
 */
function requireSameOutlook(previewed, present) {
  for (const [what, value] of present.grounds)
    if ((previewed.grounds.get(what) ?? value) !== value)
      throw new StalePreview(`${what} has changed since the preview.`);
  if ([...present.losses].some((one) => !previewed.losses.has(one)))
    throw new StalePreview("The change can now lose records that the preview did not show.");
}

/**
 * @param {Message} setting
 * @param {Effect[]} effects
 */
function effectsText(setting, effects) {
  const known = effects.filter(({ level }) => level);
  const groups = [...groupBy(known, ({ level }) => level?.value).values()];
  if (groups.length <= 1) return [levelText(setting, known[0]?.level)].flat();
  return groups.flatMap((some, at) => [
    `${at > 0 ? "; " : ""}on broker ${some.map(({ node }) => node).join(", ")}: `,
    ...[levelText(setting, some[0].level)].flat(),
  ]);
}

/**
 * @param {import("./change.js").Basis} basis
 * @param {Edit} edit
 * @returns {Promise<import("./change.js").Change>}
 */
async function planSetting(basis, edit) {
  const { resource, name, node, scope, value } = edit;
  if (resource.resourceType === TOPIC) await basis.partitions(resource.resourceName);
  const setting = await basis.read("The setting", () => describe(edit));
  const isRetention = retentionKey(resource, name) !== undefined;
  const resources = [{ ...resource, configurationKeys: isRetention ? retentionSettings(resource) : [name] }];
  const what = isRetention ? "A retention setting" : "The setting";
  await basis.pin(what, "DescribeConfigs", { resources, includeSynonyms: true }, node);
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

  const outlook = await outlookOf(edit, levels[0]);
  basis.require(async () => requireSameOutlook(outlook, await outlookOf(edit, levels[0])));
  const isShadowed = scope.source === FROM_ALL_BROKERS && setting.configSource === FROM_BROKER;
  const preview = [
    definitions([
      ["Applies to", scope.label],
      ["Now", levelText(setting, levels[0])],
      ["Afterwards", effectsText(setting, outlook.effects)],
    ]),
    isShadowed && notice("info", `Broker ${resource.resourceName} keeps its own value`, "Its override comes first."),
    ...outlook.findings.map((one) => one.notice),
  ];
  return {
    preview,
    verb: value === null ? "Remove the override" : "Save",
    confirmation:
      outlook.losses.size > 0 &&
      (resource.resourceType === TOPIC
        ? ["Type the topic's name to confirm", resource.resourceName]
        : ["Type the setting's name to confirm", name]),
    apply: async (tally) => {
      await tally.send("IncrementalAlterConfigs", change, { node, parts: [name], results: (all) => all.responses });
      return { text: [`${name} is now `, ...effectsText(setting, outlook.effects), "."] };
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
    return planSetting(basis, { resource, name, node, scope: scopes[Number(scope.value)], value: wanted });
  };
  openChange(`Edit ${name}`, fields, plan, onEnd);
}
