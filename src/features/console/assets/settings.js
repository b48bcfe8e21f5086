// SPDX-License-Identifier: Apache-2.0
// The settings of brokers, topics and groups.

import { call, checked } from "./api.js";
import { h, route } from "./dom.js";
import { bytes, duration } from "./format.js";
import { Table, texts } from "./table.js";
import { badge, checkbox, field, openForm } from "./widgets.js";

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
  const amount = /^\d{4,15}$/.test(value) ? Number(value) : 0;
  const meaning = name.endsWith(".ms") ? duration(amount / 1000) : name.endsWith(".bytes") && bytes(amount);
  return [h("span", "mono", value), amount > 0 && meaning && h("span", "muted nowrap", ` ${meaning}`)];
}

/**
 * @param {object} resource
 * @param {Message} setting
 * @param {number | undefined} node
 * @param {() => void} done
 */
function editSetting(resource, setting, node, done) {
  const value = h("input", { value: setting.value ?? "", type: setting.isSensitive ? "password" : "text" });
  const reset = checkbox("Remove the override", () => {
    value.disabled = reset.input.checked;
  });
  openForm(
    setting.name,
    [h("p", "muted", setting.documentation), field("Value", value), reset.element],
    "Save",
    async () => {
      const change = reset.input.checked
        ? { configOperation: 1, value: null }
        : { configOperation: 0, value: value.value };
      const resources = [{ ...resource, configs: [{ name: setting.name, ...change }] }];
      checked((await call("IncrementalAlterConfigs", { resources }, node)).responses[0]);
      done();
    },
  );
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
      ({ name, documentation }) => [h("div", "mono strong", name), h("div", "muted help wide", documentation)],
    ),
    { title: "Value", kind: "name setting-value", cell: settingValue },
    texts(
      "Source",
      ({ configSource }) => SOURCES[configSource] ?? "Unknown",
      "wide",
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
          "data-value": setting.value ?? "",
          click: () => editSetting(resource, setting, node, refresh),
        },
        "Edit",
      );
    columns.push({ title: "", kind: "number", cell: (setting) => !setting.readOnly && edit(setting) });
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
