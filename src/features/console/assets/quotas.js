// SPDX-License-Identifier: Apache-2.0
// The quotas of the cluster, also those of clients that have left.

import { call, checked } from "./api.js";
import { h } from "./dom.js";
import { quotaButtons, quotaText } from "./quota_changes.js";
import { Table, texts } from "./table.js";

/** @typedef {{entityType: string, entityName: string | null}[]} Entity a null name stands for the default */
/** @typedef {{entity: Entity, values: {key: string, value: number}[]}} Quota */

/** @type {Record<string, string>} */
const TYPES = { user: "user", "client-id": "client id", ip: "address" };

/** @param {Entity} entity */
function entityLabel(entity) {
  const parts = Object.entries(TYPES).flatMap(([type, label]) => {
    const name = entity.find(({ entityType }) => entityType === type)?.entityName;
    if (name === undefined) return [];
    return name === null ? `default ${label}` : `${label} ${name === "" ? '""' : name}`;
  });
  return parts.join(", ");
}

/** @param {Quota["values"][number]} quota */
function limit({ key, value }) {
  return h("div", {}, h("span", "muted mono", `${key} `), h("span", "nowrap", quotaText(key, value)));
}

/** @param {import("./page.js").Page} page */
export function quotaTable(page) {
  /** @type {import("./table.js").Column<Quota>[]} */
  const columns = [
    texts("Applies to", ({ entity }) => entityLabel(entity), "name strong"),
    { title: "Limits on each broker", cell: ({ values }) => values.map(limit) },
  ];
  if (page.session.mayWrite)
    columns.push({ title: "", cell: ({ entity }) => quotaButtons(page, [entityLabel(entity), entity], refresh) });
  const table = new Table(columns, {
    empty: "",
    filter: ["Filter quotas", ({ entity, values }) => [entityLabel(entity), ...values.map(({ key }) => key)].join(" ")],
  });
  const load = async () => {
    try {
      const { entries } = checked(await call("DescribeClientQuotas", { components: [], strict: false }));
      table.options.empty = "There are no quotas.";
      table.update(entries);
    } catch (error) {
      const { isDenied, message } = /** @type {import("./api.js").ApiError} */ (error);
      if (!isDenied) throw error;
      table.options.empty = message;
      table.update([]);
    }
  };
  const refresh = page.poll(load, undefined, { parts: [table.element] });
  return table.element;
}
