// SPDX-License-Identifier: Apache-2.0
// What a share group's page has for queues: its settings, and its dead letters with their redrive.

import { ApiError, call, checked } from "./api.js";
import { h, link, show } from "./dom.js";
import { atLeast, count, plural, sum, timeInSeconds } from "./format.js";
import { InputError } from "./input.js";
import { preview } from "./record.js";
import { settingsTable, settingValue } from "./settings.js";
import { Table, texts } from "./table.js";
import { badge, button, definitions, field, notice, openChange, section, select } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */
/** @typedef {{topic: string, isComplete: boolean, aborted: number, ends: Message[], counts: Message[], letters: Message[]}} Report */

const [TOPIC, GROUP] = [2, 32];
/** @type {Record<string, string>} */
const CAUSES = { rejected: "Rejected", "delivery-limit": "Delivery limit", expired: "Expired", other: "Other" };

function causeChoice() {
  return select([["", "All causes"], ...Object.entries(CAUSES)]);
}

/**
 * @param {Report} report
 * @param {"records" | "missing"} kind
 */
function total({ counts }, kind) {
  return sum(counts.map((one) => one[kind]));
}

/** @param {Report} report */
function redrivePreview(report) {
  const missing = total(report, "missing");
  return [
    definitions(
      report.counts.map(({ topic, cause, records }) => [`${CAUSES[cause]}, to ${topic}`, plural(records, "record")]),
      "even",
    ),
    notice(
      "warn",
      "Every group of these topics reads them again",
      "They go to the end of their partitions. In a compacted topic they replace later records of their keys. Two redrives of a group at the same time both send them.",
    ),
    missing > 0 &&
      notice(
        "warn",
        `${plural(missing, "record")} cannot be sent`,
        "They are deleted, and their dead letters have no copy.",
      ),
    report.aborted > 0 && notice("info", `${plural(report.aborted, "record")} of aborted transactions will be skipped`),
    !report.isComplete &&
      notice("info", "There are more dead letters", "Redrive again for the next ones, or use ottla group redrive."),
  ];
}

/**
 * @param {string} group
 * @param {string} chosen a cause
 * @param {(sent: number) => void} done
 */
function redrive(group, chosen, done) {
  const choice = causeChoice();
  choice.value = chosen;
  openChange("Redrive dead letters", field("Cause", choice), async () => {
    const cause = choice.value;
    /** @type {Report} */
    const planned = await call("DeadLetters", { group, cause });
    if (planned.isComplete && planned.counts.length === 0) throw new InputError("There are no such dead letters.");
    let sent = 0;
    const apply = async () => {
      for (let isComplete = false; !isComplete; ) {
        /** @type {Report} */
        const report = await call("Redrive", { group, cause, topic: planned.topic, ends: planned.ends });
        sent += total(report, "records");
        isComplete = report.isComplete;
      }
      done(sent);
    };
    return { verb: `Send ${plural(total(planned, "records"), "record")}`, preview: redrivePreview(planned), apply };
  });
}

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
    { title: "Time", kind: "nowrap wide", sort: ({ time }) => time, cell: ({ time }) => timeInSeconds(time) },
    texts(
      "Cause",
      ({ cause }) => cause,
      "",
      ({ cause }) => badge("warn", CAUSES[cause]),
    ),
    texts("Deliveries", ({ deliveries }) => deliveries, "number wide"),
    { title: "Original", kind: "name", cell: origin },
    { title: "Key", kind: "mono name wide", cell: ({ key, isMissing }) => !isMissing && preview(key, "auto", 80) },
    { title: "Value", kind: "mono name", cell: ({ value, isMissing }) => !isMissing && preview(value, undefined, 120) },
  ];
  const table = new Table(columns, { empty: "" });
  const cause = causeChoice();
  cause.ariaLabel = "Show cause";
  const [summary, outcome] = [h("span", "muted"), h("div", "stack")];
  const done = (/** @type {number} */ sent) => {
    show(outcome, notice("good", `Sent ${plural(sent, "record")} again`));
    refresh();
  };
  const tools = h(
    "div",
    { class: "actions", hidden: true },
    cause,
    page.session.mayWrite && button("Redrive", () => redrive(group, cause.value, done), "primary"),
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
    /** @type {Report} */
    const report = await call("DeadLetters", { group, cause: cause.value });
    const all = total(report, "records") + total(report, "missing");
    show(
      summary,
      `${atLeast(count(all), Number(!report.isComplete))} not redriven in `,
      link(report.topic, "topics", report.topic),
      all > report.letters.length && `; the first ${report.letters.length} are shown`,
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
  return h("div", "stack", tools, outcome, table.element);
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
