// SPDX-License-Identifier: Apache-2.0
// What a share group's page has for queues: its settings, and its dead letters.

import { ApiError, call, checked } from "./api.js";
import { h, link, show } from "./dom.js";
import { atLeast, count, timeInSeconds } from "./format.js";
import { preview } from "./record.js";
import { CAUSES, causeChoice, redrive, rightToRedrive, total } from "./redrive.js";
import { offer } from "./rights.js";
import { settingsTable, settingValue } from "./settings.js";
import { Table, texts } from "./table.js";
import { badge, button, definitions, section } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */

const [TOPIC, GROUP] = [2, 32];

/** @param {Message} letter */
function origin({ topic, partition, offset, hasOriginal, isMissing }) {
  const name = `${topic}-${partition} @ ${offset}`;
  if (hasOriginal) return link(name, "topics", topic, "records", partition, offset);
  return [h("span", {}, name), isMissing ? badge("bad", "Deleted") : badge("plain", "Only a copy")];
}

/**
 * @param {Page} page
 * @param {string} group
 */
function deadLetters(page, group) {
  /** @type {import("./table.js").Column<Message>[]} */
  const columns = [
    { title: "Time", kind: "nowrap", sort: ({ time }) => time, cell: ({ time }) => timeInSeconds(time) },
    texts(
      "Cause",
      ({ cause }) => cause,
      "",
      ({ cause }) => badge("warn", CAUSES[cause]),
    ),
    texts("Deliveries", ({ deliveries }) => deliveries, "number"),
    { title: "Original", kind: "name", cell: origin },
    { title: "Key", kind: "mono name", cell: ({ key, isMissing }) => !isMissing && preview(key, "auto", 80) },
    { title: "Value", kind: "mono name", cell: ({ value, isMissing }) => !isMissing && preview(value, undefined, 120) },
  ];
  const table = new Table(columns, { empty: "" });
  const cause = causeChoice();
  cause.ariaLabel = "Show cause";
  const summary = h("span", "muted");
  const open = () => redrive(group, cause.value, refresh);
  const tools = h(
    "div",
    { class: "actions", hidden: true },
    cause,
    offer(page, rightToRedrive(group), button("Redrive", open, "primary")),
    summary,
  );
  const load = async () => {
    const resources = [
      { resourceType: GROUP, resourceName: group, configurationKeys: ["errors.deadletterqueue.topic.name"] },
    ];
    if (!checked((await call("DescribeConfigs", { resources })).results[0]).configs[0]?.value)
      throw new ApiError(
        "This group has no dead-letter topic, so records that fail are dropped. Set errors.deadletterqueue.topic.name.",
      );
    /** @type {import("./redrive.js").Report} */
    const report = await call("DeadLetters", { group, cause: cause.value });
    const all = total(report, "records") + total(report, "missing");
    show(
      summary,
      `${atLeast(count(all), Number(!report.isComplete))} not redriven in `,
      link(report.topic, "topics", report.topic),
      all > report.letters.length && `; the first ${report.letters.length} are shown`,
      report.otherLockSeconds > 0 && badge("info", "A redrive is running"),
    );
    tools.hidden = false;
    table.options.empty = "There are no such dead letters.";
    return report.letters;
  };
  const explain = (/** @type {Error} */ error) => {
    if (!(error instanceof ApiError) || error.isNoResponse) throw error;
    table.options.empty = error.message;
    show(summary);
    return [];
  };
  const refresh = page.poll(async () => table.update(await load().catch(explain)), 20_000, { parts: [table.element] });
  cause.addEventListener("change", refresh);
  return h("div", "stack", tools, table.element);
}

/**
 * @param {Page} page
 * @param {() => string[]} topics
 */
function topicSettings(page, topics) {
  const element = h("div", "stack");
  page.poll(
    async () => {
      const configurationKeys = ["ottla.delivery.headers.enable", "ottla.delivery.max.delay.ms"];
      const resources = topics().map((resourceName) => ({ resourceType: TOPIC, resourceName, configurationKeys }));
      /** @type {{results: {resourceName: string, configs: Message[]}[]}} */
      const { results } = await call("DescribeConfigs", { resources }).catch((error) => {
        if (!error.isDenied) throw error;
        return { results: [] };
      });
      const lines = results.flatMap(({ resourceName, configs }) =>
        configs.map((one) => [
          [h("span", "mono", one.name), " of ", link(resourceName, "topics", resourceName, "settings")],
          settingValue(one),
        ]),
      );
      show(element, lines.length > 0 && h("div", "card stat", definitions(lines, "even")));
    },
    30_000,
    { parts: [element] },
  );
  return element;
}

/**
 * @param {Page} page
 * @param {string} group
 * @param {() => string[]} topics those that it reads
 */
export function queueSections(page, group, topics) {
  const own = settingsTable(
    page,
    { resourceType: GROUP, resourceName: group },
    undefined,
    /^(ottla\.)?share\.|^errors\./,
  );
  return {
    letters: section("Dead letters", deadLetters(page, group)),
    settings: section("Settings", h("div", "stack", topicSettings(page, topics), own)),
  };
}
