// SPDX-License-Identifier: Apache-2.0
// Keeps the keyboard's focus when its control is replaced, hidden or disabled, whatever code does that. The focus goes to
// the control's successor. While there is none it waits on the part around it, so that Tab goes on from there.

const CONTROLS = "a[href], button, input, select, textarea, summary";
const PARTS = ".card, form, .page, main, dialog";

/** @type {WeakMap<Element, {control: HTMLElement, ancestors: HTMLElement[]}>} by dialog, or for the body */
const lastFocused = new WeakMap();

/** @param {Element} element */
function layerOf(element) {
  return element.closest("dialog") ?? document.body;
}

/** @param {Element} element */
function isUsable(element) {
  return element.checkVisibility() && !element.matches(":disabled");
}

/** @param {Element} control */
function identityOf(control) {
  const names = ["aria-label", "data-key", "href"].map((name) => control.getAttribute(name));
  return `${control.tagName} ${names.find(Boolean) ?? control.textContent}`;
}

/** @param {FocusEvent} event */
function remember({ target }) {
  if (!(target instanceof HTMLElement) || !target.matches(CONTROLS)) return;
  const ancestors = [];
  for (let parent = target.parentElement; parent; parent = parent.parentElement) ancestors.push(parent);
  lastFocused.set(layerOf(target), { control: target, ancestors });
}

function restore() {
  const layer = [...document.querySelectorAll("dialog[open]")].at(-1) ?? document.body;
  const [active, last] = [document.activeElement, lastFocused.get(layer)];
  const isHeld = active && active !== document.body && isUsable(active) && !active.matches(PARTS);
  if (!last || isHeld || !document.hasFocus()) return;
  const around = last.ancestors.filter((ancestor) => layer.contains(ancestor) && isUsable(ancestor));
  const identity = identityOf(last.control);
  /** @type {HTMLElement | undefined} */
  let next = isUsable(last.control) ? last.control : undefined;
  for (const ancestor of around) {
    const controls = /** @type {HTMLElement[]} */ (next ? [] : [...ancestor.querySelectorAll(CONTROLS)]);
    next ??= controls.find((one) => identityOf(one) === identity && isUsable(one));
  }
  if (!next) {
    next = around.find((ancestor) => ancestor.matches(PARTS)) ?? layer.querySelector("main") ?? undefined;
    next?.setAttribute("tabindex", "-1");
  }
  next?.focus({ preventScroll: true });
}

export function keepFocus() {
  addEventListener("focusin", remember);
  // A click beside all controls gives the focus up.
  addEventListener("pointerdown", ({ target }) => {
    if (target instanceof Element && !target.closest(CONTROLS)) lastFocused.delete(layerOf(target));
  });
  const changes = { subtree: true, childList: true, attributeFilter: ["disabled", "hidden", "open"] };
  new MutationObserver(restore).observe(document.body, changes);
}
