// SPDX-License-Identifier: Apache-2.0
// Builds and updates elements. Every string becomes a text node, so names, keys and values are never markup.

/** @typedef {Node | string | number | false | null | undefined} Content */
/** @typedef {Content | Content[]} Children */
/** @typedef {Record<string, string | number | boolean | undefined | ((event: Event) => unknown)>} Attributes */

/** Control characters, and those that hide or reorder text. */
const INVISIBLE = /(?![\n\t])[\p{Cc}\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff]/gu;

/** @param {string} text */
function withEscapes(text) {
  return text.replace(INVISIBLE, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** @param {Children[]} children */
function nodesOf(children) {
  return children
    .flat()
    .filter((child) => child !== false && child !== null && child !== undefined && child !== "")
    .map((child) => (child instanceof Node ? child : document.createTextNode(withEscapes(String(child)))));
}

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes a function listens for the event of that name
 * @param {Children[]} children
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : String(value));
  }
  element.append(...nodesOf(children));
  return element;
}

/**
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes | string} attributes a string is the class
 * @param {Children[]} children
 */
export function h(tag, attributes = {}, ...children) {
  const all = typeof attributes === "string" ? { class: attributes || undefined } : attributes;
  return fill(document.createElement(tag), all, children);
}

/**
 * @param {keyof SVGElementTagNameMap} tag
 * @param {Attributes} attributes
 * @param {Children[]} children
 */
export function svg(tag, attributes, ...children) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/** Only elements without listeners are updated in place. */
const CONTAINERS = new Set(["DIV", "SECTION", "TR", "TD"]);

/**
 * Replaces the children, but keeps the nodes that are equal, so that a refresh disturbs no selection or focus.
 * @param {Element} parent
 * @param {Children[]} children
 */
export function show(parent, ...children) {
  const wanted = nodesOf(children);
  const present = [...parent.childNodes];
  for (const old of present.slice(wanted.length)) if (!wanted.includes(old)) old.remove();
  wanted.forEach((node, index) => {
    const old = present[index];
    if (old instanceof HTMLDetailsElement && node instanceof HTMLDetailsElement) node.open = old.open;
    if (!old) parent.append(node);
    else if (old.isEqualNode(node)) return;
    else if (old instanceof Element && CONTAINERS.has(old.tagName) && old.cloneNode().isEqualNode(node.cloneNode())) {
      show(old, [...node.childNodes]);
    } else old.replaceWith(node);
  });
}

/** @param {(string | number)[]} parts */
export function route(...parts) {
  return `#/${parts.map(encodeURIComponent).join("/")}`;
}

/**
 * @param {Content} label
 * @param {(string | number)[]} parts
 */
export function link(label, ...parts) {
  return h("a", { href: route(...parts) }, label);
}
