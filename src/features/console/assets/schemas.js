// SPDX-License-Identifier: Apache-2.0
// The subjects of the schema registry, their versions, and what changed between two of them.

import { call } from "./api.js";
import { openChange } from "./change.js";
import { h, link, route, show } from "./dom.js";
import { SCHEMA_TYPES } from "./format.js";
import { InputError } from "./input.js";
import { offer, onTopic } from "./rights.js";
import { Table, texts } from "./table.js";
import { button, definitions, field, form, notice, openDialog, section, select, stat } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */

const REFRESH_MS = 30_000;
const MAX_LINES = 5000;

/** @param {Page} page */
export function subjectsPage(page) {
  const name = (/** @type {string} */ subject) => subject;
  const table = new Table([texts("Subject", name, "name strong", (subject) => link(subject, "schemas", subject))], {
    empty: "There are no subjects to show. Register one with ottla schema register.",
    filter: ["Filter subjects", name],
  });
  const hint = h("div", "stack");
  page.render("Schemas", {}, hint, table.element);
  page.poll(async () => {
    const subjects = await call("Subjects");
    show(
      hint,
      !subjects && notice("info", "The schema registry is off", "Set schema.registry.listener on the brokers."),
    );
    table.update(subjects ?? []);
  }, REFRESH_MS);
}

/**
 * @param {string} direction
 * @param {string} meaning
 * @param {Message[]} reasons
 */
function verdict(direction, meaning, reasons) {
  if (reasons.length === 0) return notice("good", `It is ${direction} compatible`, meaning);
  const lines = reasons.map(({ field: name, description }) => {
    const prefix = `The field '${name}'`;
    return h("span", "reason", name ? [h("code", {}, name), description.slice(prefix.length)] : description);
  });
  return notice("warn", `It is not ${direction} compatible`, lines);
}

/** @param {Message} difference */
function differenceView({ lines, backward, forward, warnings = [] }) {
  const shown = lines
    .slice(0, MAX_LINES)
    .map((/** @type {string} */ line) => h("span", { "+": "added", "-": "removed" }[line[0]] ?? "muted", line));
  const rest = lines.length > MAX_LINES && "ottla schema diff shows the remaining lines.";
  return h(
    "div",
    "stack",
    warnings.length > 0 &&
      notice(
        "warn",
        "The registry accepts this, but protoc does not",
        warnings.map((/** @type {string} */ warning) => h("span", "reason", warning)),
      ),
    verdict("backward", "Consumers with the new schema can read old records.", backward),
    verdict("forward", "Consumers with the old schema can read new records.", forward),
    lines.length ? h("pre", "schema", shown, rest) : h("p", "muted", "The texts are the same."),
  );
}

/**
 * @param {string} subject
 * @param {Message} shown the version that the user edits
 */
function openCheck(subject, { version, text }) {
  const draft = h("textarea", { rows: 14, spellcheck: "false" });
  draft.value = text;
  const result = h("div", "stack");
  const check = async () => {
    show(result);
    const found = await call("SchemaDifference", { subject, old: String(version), draft: draft.value });
    const reasons = found.reasons.map((/** @type {string} */ reason) => h("span", "reason", reason));
    show(
      result,
      found.isAccepted
        ? notice("good", "The subject would accept this schema", "Nothing was registered.")
        : notice("bad", "The subject would reject this schema", reasons),
      section(`Changes from version ${version}`, differenceView(found)),
    );
  };
  openDialog("Check a change", "medium", form(field("New schema", draft), "Check", check), result);
}

/**
 * @param {string} subject
 * @param {Message} shown the version that the user edits; the new one gets its type and references
 */
function openRegister(subject, { version, text }) {
  const editor = h("textarea", { rows: 14, spellcheck: "false" });
  editor.value = text;
  openChange("New version", field("New schema", editor), async (basis) => {
    const change = { subject, old: String(version), draft: editor.value };
    const shown = { subject, version: change.old };
    const { versions } = await basis.read("The subject", () => call("Subject", shown));
    await basis.pin("The subject", "Subject", shown);
    const found = await call("SchemaDifference", change);
    const { version: known } = await call("CheckRegisterSchema", change).catch((error) => {
      throw found.isAccepted
        ? error
        : new InputError(`The subject would reject this schema. ${found.reasons.join(" ")}`);
    });
    if (known > 0) {
      const latest = known < versions.at(-1) ? `, and version ${versions.at(-1)} would stay the latest` : "";
      throw new InputError(`This schema is version ${known} already. The registry would add no version${latest}.`);
    }
    return {
      verb: "Register",
      preview: section(`Changes from version ${version}`, differenceView(found)),
      apply: async (tally) => {
        const added = (await tally.send("RegisterSchema", change, { parts: ["the new version"] })).version;
        return { text: `The schema is version ${added} of ${subject}.`, route: route("schemas", subject, added) };
      },
    };
  });
}

/** @param {string} subject */
function rightToRegister(subject) {
  return onTopic("Write", subject.replace(/^:\.[^:]*:/, "").replace(/-(key|value)$/, ""));
}

/**
 * @param {string} label
 * @param {number[]} versions
 * @param {number | undefined} chosen
 * @param {(version: string) => string} routeOf
 */
function versionChoice(label, versions, chosen, routeOf) {
  const choice = select(versions.map((version) => [version, `Version ${version}`]));
  choice.value = String(chosen);
  choice.addEventListener("change", () => location.assign(routeOf(choice.value)));
  return versions.length > 0 && field(label, choice);
}

/**
 * @param {Page} page
 * @param {string} subject
 * @param {string} [base] the version to compare with; by default the previous one
 */
export function subjectPage(page, subject, version = "latest", base = undefined) {
  const content = h("div", "page");
  page.render(subject, { parent: ["Schemas", "schemas"] }, content);
  let rendered = "";
  page.poll(async () => {
    const shown = await call("Subject", { subject, version });
    if (rendered === JSON.stringify(shown)) return;
    const earlier = shown.versions.filter((/** @type {number} */ one) => one < shown.version);
    const old = base ?? earlier.at(-1);
    const references = shown.references.map((/** @type {Message} */ one) => [
      one.name,
      link(`${one.subject}, version ${one.version}`, "schemas", one.subject, one.version),
    ]);
    const changes = h("div", "stack");
    content.replaceChildren();
    show(
      content,
      h(
        "div",
        "grid three",
        stat("Type", SCHEMA_TYPES[shown.type]),
        stat("Schema id", shown.id),
        stat("Compatibility", shown.compatibility.replace("_", " ") || "–"),
      ),
      h(
        "form",
        "card toolbar",
        versionChoice("Show", shown.versions, shown.version, (one) => route("schemas", subject, one)),
        versionChoice("Compare with", earlier, old, (one) => route("schemas", subject, shown.version, one)),
        button("Check a change", () => openCheck(subject, shown)),
        offer(
          page,
          rightToRegister(subject),
          button("New version", () => openRegister(subject, shown), "primary"),
        ),
      ),
      changes,
      references.length > 0 && section("References", definitions(references)),
      section(`Version ${shown.version}`, h("pre", "schema", shown.text)),
    );
    if (old) {
      const difference = await call("SchemaDifference", { subject, old: String(old), new: String(shown.version) });
      show(changes, section(`Changes from version ${old}`, differenceView(difference)));
    }
    rendered = JSON.stringify(shown);
  }, REFRESH_MS);
}
