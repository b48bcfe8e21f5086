// SPDX-License-Identifier: Apache-2.0
// The small parts that pages are made of.

import { h, route, show, svg } from "./dom.js";

/** @typedef {import("./dom.js").Children} Children */
/** @typedef {"good" | "warn" | "bad" | "info" | "plain"} Tone */

const ICONS = {
  overview: "M3 12h4l3-8 4 16 3-8h4",
  history: "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M12 7v5l3 2",
  clients: "M4 5h16v11H4zM9 20h6M12 16v4",
  users: "M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M4 21c0-8 16-8 16 0",
  topics: "M12 3 3 8l9 5 9-5zM3 12l9 5 9-5M3 16l9 5 9-5",
  schemas: "M9 4C4 4 9 12 4 12c5 0 0 8 5 8M15 4c5 0 0 8 5 8-5 0 0 8-5 8",
  groups: "M9 4a3.500 3.500 0 1 0 0 7 3.500 3.500 0 0 0 0-7M2 20c0-8 14-8 14 0M16 4c4 1 4 6 0 7M19 15c2 1 3 3 3 5",
  transactions: "M4 8h15l-4-4M20 16H5l4 4",
  mirrors: "M9 9h11v11H9zM5 15H4V4h11v1",
  settings: "M4 7h9M19 7h1M4 17h1M11 17h9M16 4a3 3 0 1 0 0 6 3 3 0 0 0 0-6M8 14a3 3 0 1 0 0 6 3 3 0 0 0 0-6",
  acls: "M12 3 4 6v6c0 5 4 8 8 9 4-1 8-4 8-9V6zM9 12l2 2 4-4",
  theme: "M20 14A8 8 0 1 1 10 4a7 7 0 0 0 10 10",
  good: "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M8 12l3 3 5-6",
  warn: "M12 4 2 20h20zM12 10v4M12 17v.1",
  bad: "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M12 7v6M12 16.500v.1",
  info: "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M12 11v6M12 7.500v.1",
};

/** @param {keyof typeof ICONS} name */
export function icon(name) {
  return svg("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" }, svg("path", { d: ICONS[name] }));
}

/**
 * @param {Tone} tone
 * @param {Children} label
 */
export function badge(tone, label) {
  return h("span", `badge ${tone}`, label);
}

/**
 * @param {Exclude<Tone, "plain">} tone
 * @param {string} title
 * @param {Children[]} details
 */
export function notice(tone, title, ...details) {
  const text = h("div", {}, h("strong", {}, title), h("p", {}, ...details));
  return h("div", { class: `notice ${tone}`, role: tone === "bad" ? "alert" : "status" }, icon(tone), text);
}

/**
 * @param {string} label
 * @param {Children} value
 * @param {Children} [detail]
 */
export function stat(label, value, detail) {
  return h("div", "card stat", h("div", "label", label), h("div", "value", value), h("div", "detail", detail));
}

/**
 * @param {string} title
 * @param {Node} content
 */
export function section(title, content) {
  return h("section", {}, h("h2", {}, title), content);
}

/**
 * @param {string} label
 * @param {() => unknown} action
 * @param {string} kind
 */
export function button(label, action, kind = "") {
  return h("button", { type: "button", class: kind, click: action }, label);
}

/**
 * A button in a table. Its label keeps a refresh from reusing the button of another row.
 * @param {string} verb
 * @param {string} subject
 * @param {() => unknown} click
 */
export function rowButton(verb, subject, click) {
  return h("button", { type: "button", "aria-label": `${verb}: ${subject}`, click }, verb);
}

/**
 * A listener or an address. It may wrap behind the listener's name and the dots of a host name, but not inside a number.
 * @param {string} text
 */
export function address(text) {
  return text.split(/(?<=\/\/|[a-z]\d*\.)/i).flatMap((part) => [h("span", "nowrap", part), h("wbr")]);
}

/**
 * @param {string} label
 * @param {HTMLElement} input
 */
export function field(label, input) {
  input.setAttribute("aria-label", label);
  return h("label", "field", h("span", "label", label), input);
}

/** @param {[value: string | number, label: string][]} options */
export function select(options) {
  return h(
    "select",
    {},
    options.map(([value, label]) => h("option", { value }, label)),
  );
}

/**
 * @param {string} label
 * @param {() => unknown} change
 * @param {boolean} checked
 */
export function checkbox(label, change, checked = false) {
  const input = h("input", { type: "checkbox", checked, change });
  return { input, element: h("label", "check", input, label) };
}

/**
 * @param {(string | number)[]} base the route that the tabs extend
 * @param {string[]} labels in lower case, a label is the last part of its route
 * @param {string} current
 */
export function tabs(base, labels, current) {
  const links = labels.map((label) => {
    const name = label.toLowerCase();
    return h("a", { href: route(...base, name), "aria-current": name === current && "page" }, label);
  });
  return h("nav", "tabs", links);
}

/** @param {number} share from 0 to 1 */
export function meter(share) {
  return h("meter", { value: share.toFixed(2), low: 0.8, high: 0.9, optimum: 0 });
}

/**
 * A modal dialog that removes itself when it is closed.
 * @param {string} title
 * @param {string} kind
 * @param {Children[]} content
 */
export function openDialog(title, kind, ...content) {
  const dialog = h("dialog", { class: kind, "aria-label": title });
  dialog.addEventListener("close", () => dialog.remove());
  const header = h(
    "header",
    {},
    h("h2", {}, title),
    button("Close", () => dialog.close()),
  );
  dialog.append(h("div", "dialog-body", header, ...content));
  // A click beside a form must not discard what was typed.
  if (kind === "drawer") dialog.addEventListener("mousedown", (event) => event.target === dialog && dialog.close());
  document.body.appendChild(dialog).showModal();
  return dialog;
}

/**
 * A form that shows the error of `submit`.
 * @param {Children} fields
 * @param {string} verb
 * @param {() => Promise<unknown>} submit
 * @param {string} failure the title of an error
 */
export function form(fields, verb, submit, failure = "That did not work") {
  const problem = h("div", "stack");
  const send = h("button", "primary", verb);
  const onSubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    send.disabled = true;
    show(problem);
    await submit().catch((error) => show(problem, notice("bad", failure, error.message)));
    send.disabled = false;
  };
  return h("form", { class: "stack", submit: onSubmit }, fields, problem, send);
}

/** @param {Children[][]} pairs terms and their values */
export function definitions(pairs, kind = "") {
  return h(
    "dl",
    kind,
    pairs.flatMap(([term, value]) => [h("dt", {}, term), h("dd", {}, value)]),
  );
}
