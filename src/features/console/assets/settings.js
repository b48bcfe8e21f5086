// SPDX-License-Identifier: Apache-2.0
// The settings of brokers, topics and groups.

import { call, checked } from "./api.js";
import { h, route } from "./dom.js";
import { settingMeaning } from "./format.js";
import { offer } from "./rights.js";
import { editSetting, rightToAlter } from "./setting_changes.js";
import { Table, texts } from "./table.js";
import { badge, checkbox } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */

const DEFAULT_SOURCE = 5;
const SOURCES = [
  "Unknown",
  "Topic",
  "This broker",
  "All brokers",
  "File",
  "Default",
  "Logger",
  "Subscription",
  "Group",
];

/** @param {Message} setting */
export function settingValue({ name, value, isSensitive }) {
  if (isSensitive) return badge("plain", "Hidden");
  if (value === null) return h("span", "muted", "not set");
  // Of "7 ms", only the unit is new.
  const meaning = settingMeaning(name, value).replace(/^(\d+) (ms|B|B\/s)$/, (all, number, unit) =>
    number === value ? unit : all,
  );
  return [h("span", "mono", value), meaning && h("span", "muted nowrap", ` ${meaning}`)];
}

/**
 * @param {Page} page
 * @param {{resourceType: number, resourceName: string}} resource
 * @param {number} [node]
 * @param {RegExp} names only these
 */
export function settingsTable(page, resource, node, names = /./) {
  const changed = checkbox("Only changed", () => refresh());
  /** @type {import("./table.js").Column<Message>[]} */
  const columns = [
    texts(
      "Setting",
      ({ name }) => name,
      "name",
      ({ name, documentation }) => [h("div", "mono strong", name), h("div", "muted help", documentation)],
    ),
    { title: "Value", kind: "name setting-value", cell: settingValue },
    texts(
      "Source",
      ({ configSource }) => SOURCES[configSource] ?? "Unknown",
      "",
      ({ configSource }) =>
        badge(configSource === DEFAULT_SOURCE ? "plain" : "info", SOURCES[configSource] ?? "Unknown"),
    ),
  ];
  if (page.session.mayWrite) {
    const edit = (/** @type {Message} */ setting) =>
      h(
        "button",
        {
          type: "button",
          "aria-label": `Edit ${setting.name}`,
          "data-value": `${setting.configSource} ${setting.value}`,
          click: () => editSetting(resource, setting, node, refresh),
        },
        "Edit",
      );
    const cell = (/** @type {Message} */ setting) =>
      !setting.readOnly && offer(page, rightToAlter(resource), edit(setting));
    columns.push({ title: "", kind: "number", cell });
  }
  const table = new Table(columns, {
    empty: "All settings have their defaults.",
    filter: ["Filter settings", ({ name }) => name],
    tools: changed.element,
    keepsOrder: true,
  });
  const refresh = page.poll(
    async () => {
      const request = { resources: [{ ...resource, configurationKeys: null }], includeDocumentation: true };
      /** @type {Message[]} */
      const settings = checked((await call("DescribeConfigs", request, node)).results[0]).configs;
      const isDefault = (/** @type {Message} */ setting) => Number(setting.configSource === DEFAULT_SOURCE);
      settings.sort((a, b) => isDefault(a) - isDefault(b) || a.name.localeCompare(b.name));
      table.update(
        settings.filter((setting) => names.test(setting.name) && (!changed.input.checked || !isDefault(setting))),
      );
    },
    30_000,
    { parts: [table.element] },
  );
  return table.element;
}

/**
 * @param {Page} page
 * @param {string} [chosen] a broker id
 */
export async function settingsPage(page, chosen) {
  /** @type {{id: number, brokers: {id: number}[]}} */
  const { id, brokers } = await call("Node").catch(() => ({ id: 0, brokers: [] }));
  const node = Number(chosen ?? (brokers.find((broker) => broker.id === id) ?? brokers[0])?.id ?? id);
  const links = brokers.map((broker) =>
    h("a", { href: route("settings", broker.id), "aria-current": broker.id === node && "page" }, `Broker ${broker.id}`),
  );
  page.render(
    "Settings",
    {},
    h("nav", "tabs", links),
    settingsTable(page, { resourceType: 4, resourceName: String(node) }, node),
  );
}
