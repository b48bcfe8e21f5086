// SPDX-License-Identifier: Apache-2.0
// The one flow of every change: a form, a preview, and an outcome.
//
// A plan reads through a `Basis`, which checks again before the change that nothing it has read is different; if it
// is, the user gets a new preview. The broker that makes the change checks the topics and the pinned reads once more.
// The change writes through a `Tally`, from which the outcome follows: done, nothing
// changed, partly done, or unknown.
// Invariant: the user sees the outcome also if the dialog or the session has gone by then.

import {
  ApiError,
  call,
  checked,
  chunks,
  currentToken,
  errorOf,
  groupBy,
  partitionsOf,
  unlessUnsupported,
} from "./api.js";
import { h, show } from "./dom.js";
import { ranges } from "./format.js";
import { InputError } from "./input.js";
import { requireRights } from "./rights.js";
import { button, field, form, notice, openDialog } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./dom.js").Children} Children */
/**
 * @typedef {object} Change
 * @property {Children} preview the old and the new state, and what will be lost
 * @property {string} verb
 * @property {[label: string, name: string] | false} [confirmation] a name that the user has to type
 * @property {(tally: Tally) => Promise<Result>} apply does exactly what the preview says
 * @property {string[]} [parts] all that `apply` changes; required if it sends more than one request
 * @property {string} [ifUnknown] how to find out whether it was done
 */
/** @typedef {{text: Children, route?: string}} Result what was done, and the page that shows it */

const UNCHANGED = "Nothing was changed";
const MAX_LISTED_PARTS = 12;

/** The preview no longer says what the change would do. */
export class StalePreview extends ApiError {
  isStale = true;
}

/** What a preview rests on. */
export class Basis {
  /** @type {(() => Promise<void>)[]} */
  #checks = [];
  /** @type {Map<string, string>} by name; the broker that makes the change checks them once more */
  topicIds = new Map();
  /** @type {{what: string, call: string, params: object, fingerprint: number}[]} for the change's first request */
  pinned = [];
  /** The change is that of the user who saw the preview. */
  token = currentToken();
  need = requireRights;

  /**
   * @template T
   * @param {string} what
   * @param {() => Promise<T>} load
   * @param {(value: T) => unknown} essence the part of the value that must stay the same
   */
  async read(what, load, essence = (value) => value) {
    const value = await load();
    const seen = JSON.stringify(essence(value));
    this.#checks.push(async () => {
      if (JSON.stringify(essence(await load())) !== seen)
        throw new StalePreview(`${what} has changed since the preview.`);
    });
    return value;
  }

  /**
   * Makes the broker refuse the change if this read has another result when the change arrives. It also refuses the
   * preview if that broker's console makes no changes.
   * @param {string} what
   * @param {string} name of the call
   * @param {object} params
   * @param {number} [node] the broker that will make the change
   */
  async pin(what, name, params, node = undefined) {
    const read = { what, call: name, params };
    const fingerprint = await call("Fingerprint", read, node).catch(unlessUnsupported);
    if (fingerprint !== undefined) this.pinned.push({ ...read, fingerprint });
  }

  /** @param {() => Promise<void>} check runs before the change, and throws a `StalePreview` to refuse it */
  require(check) {
    this.#checks.push(check);
  }

  /**
   * The partitions of these topics.
   * @param {string[]} names
   */
  async partitions(...names) {
    const load = async () => {
      /** @type {Message[]} */
      const topics = [];
      for (const some of chunks(names, 500))
        topics.push(...(await call("Metadata", { topics: some.map((name) => ({ name })) })).topics.map(checked));
      return topics;
    };
    const topics = await load();
    const counts = new Map(topics.map(({ name, partitions }) => [name, partitions.length]));
    for (const { name, topicId } of topics) this.topicIds.set(name, topicId);
    this.#checks.push(async () => {
      for (const { name, topicId, partitions } of await load()) {
        if (topicId !== this.topicIds.get(name))
          throw new StalePreview(`The topic ${name} was deleted and created again since the preview.`);
        if (partitions.length !== counts.get(name))
          throw new StalePreview(`The topic ${name} has got more partitions since the preview.`);
      }
    });
    return topics.flatMap(partitionsOf);
  }

  async verify() {
    for (const check of this.#checks) await check();
  }
}

/**
 * Names every part. A long list has the partitions of each topic as ranges.
 * @param {string[]} parts
 */
function partsText(parts) {
  if (parts.length <= MAX_LISTED_PARTS) return parts.join(", ");
  const byTopic = [...groupBy(parts, (part) => part.replace(/-\d+$/, ""))].map(([topic, some]) => {
    const numbers = some.map((part) => Number(part.slice(topic.length + 1)));
    return some.length === 1 ? some[0] : `partitions ${ranges(numbers)} of ${topic}`;
  });
  return byTopic.join("; ");
}

/** Sends the requests of a change, and keeps account of its parts. */
export class Tally {
  /** @type {string[]} */
  done = [];
  /** @type {string[]} */
  unknown = [];
  /** @type {Set<string>} every part, also those that were refused or never sent */
  parts;
  #basis;

  /**
   * @param {Basis} basis
   * @param {(text: string) => void} showProgress
   * @param {string[]} parts
   */
  constructor(basis, showProgress, parts = []) {
    this.#basis = basis;
    this.parts = new Set(parts);
    this.showProgress = showProgress;
  }

  /**
   * Returns the response, or throws unless every part is done.
   * @param {string} name of the call
   * @param {object} params
   * @param {object} options
   * @param {string[]} options.parts what the request changes
   * @param {(response: any) => Message[]} [options.results] an `errorCode` for each part, in order or with its `part`
   * @param {number} [options.node]
   * @param {string[]} [options.topics] those of the preview that the request is about; by default all
   */
  async send(name, params, { parts, results = (response) => [response], node, topics }) {
    const { topicIds, token, pinned } = this.#basis;
    for (const part of parts) this.parts.add(part);
    if (token !== currentToken()) throw new ApiError("Another tab has logged in or out.");
    const previewed = (topics ?? [...topicIds.keys()]).map((topic) => ({ topic, id: topicIds.get(topic) }));
    const unchanged = this.done.length + this.unknown.length === 0 ? pinned : [];
    const conditions = { ...(previewed.length > 0 && { previewed }), ...(unchanged.length > 0 && { unchanged }) };
    let response;
    let outcomes;
    try {
      response = await call(name, { ...params, ...conditions }, node);
      outcomes = results(response);
    } catch (error) {
      if (!(error instanceof ApiError) || error.isUncertain) this.unknown.push(...parts);
      throw error;
    }
    let firstError;
    for (const [at, outcome] of outcomes.entries()) {
      const error = errorOf(outcome);
      if (!error || error.isUncertain) (error ? this.unknown : this.done).push(outcome.part ?? parts[at]);
      firstError ??= error;
    }
    if (firstError) throw firstError;
    return response;
  }

  /**
   * The outcome of a change that has ended with this error.
   * @param {Error} error
   * @param {string} ifUnknown
   */
  failure({ message }, ifUnknown = "Check whether it has taken effect before you try again.") {
    const line = (/** @type {string} */ label, /** @type {string[]} */ parts) =>
      parts.length > 0 && h("span", "reason", `${label}: ${partsText(parts)}.`);
    const reached = new Set([...this.done, ...this.unknown]);
    const rest = [...this.parts].filter((part) => !reached.has(part));
    const lines = [line("Done", this.done), line("Not confirmed", this.unknown), line("Not done", rest)];
    if (this.unknown.length > 0)
      return notice("warn", "This may have been done", message, ...lines, h("span", "reason", ifUnknown));
    if (this.done.length > 0) return notice("warn", "Partly done", message, ...lines);
    return notice("bad", UNCHANGED, message, " The change was not saved.");
  }
}

/** The outcomes that no dialog shows. Every page has this element. */
export const outcomes = h("div", "stack outcomes");
/** @type {Set<ChangeDialog>} */
const openDialogs = new Set();
/** @type {Element | undefined} the outcome of the change that is opening a page */
let arriving;

/** @param {HTMLElement} outcome */
function post(outcome) {
  const dismiss = button("Dismiss", () => outcome.remove());
  outcome.append(dismiss);
  outcomes.append(outcome);
}

function removeSuccesses() {
  for (const outcome of outcomes.querySelectorAll(":scope > .good")) if (outcome !== arriving) outcome.remove();
  arriving = undefined;
}

/**
 * Call it before the page is replaced.
 * @param {string} [reason] why, unless the user has asked for it
 */
export function closeChanges(reason) {
  if (!reason) removeSuccesses();
  for (const dialog of [...openDialogs]) dialog.close(reason);
}

class ChangeDialog {
  #title;
  #plan;
  #hasFields;
  #onEnd;
  #editor;
  #dialog;
  /** @type {HTMLElement | undefined} while the change is being made */
  #progress;
  /** @type {HTMLElement | undefined} of the last attempt, if that may have changed something */
  #warning;

  /**
   * @param {string} title
   * @param {Children} fields
   * @param {(basis: Basis) => Promise<Change>} plan
   * @param {() => void} onEnd
   */
  constructor(title, fields, plan, onEnd) {
    this.#title = title;
    this.#onEnd = onEnd;
    this.#plan = plan;
    this.#hasFields = Boolean(fields);
    this.#editor = form(fields, "Preview", () => this.#preview(this.#editor), UNCHANGED);
    this.#dialog = openDialog(title, "medium", this.#editor);
    this.#dialog.addEventListener("close", () => this.close());
    openDialogs.add(this);
    if (fields) this.#dialog.querySelector("input")?.focus();
    else this.#editor.requestSubmit();
  }

  /** @param {string} [reason] */
  close(reason) {
    if (!openDialogs.delete(this)) return;
    this.#dialog.close();
    if (this.#progress) outcomes.append(this.#progress);
    else if (this.#warning) post(this.#titled(this.#warning));
    else if (reason) post(this.#titled(notice("bad", UNCHANGED, `${reason} The change was not saved.`)));
  }

  /** @param {HTMLElement} outcome */
  #titled(outcome) {
    outcome.querySelector("strong")?.append(`: ${this.#title}`);
    return outcome;
  }

  /**
   * @param {HTMLElement} replaced
   * @param {Node[]} refusal why the last preview no longer holds
   */
  async #preview(replaced, ...refusal) {
    const basis = new Basis();
    const change = await this.#plan(basis);
    const [label, name] = change.confirmation || [];
    const typed = h("input", { autocomplete: "off" });
    const status = h("div", "stack");
    const isLoss = Boolean(label) || /^(Delete|Reset|Remove)/.test(change.verb);
    const send = h("button", isLoss ? "danger" : "primary", change.verb);
    const back = button(this.#hasFields ? "Back" : "Preview again", () => {
      confirmation.replaceWith(this.#editor);
      if (!this.#hasFields) this.#editor.requestSubmit();
    });
    const submit = async (/** @type {Event} */ event) => {
      event.preventDefault();
      if (send.disabled) return;
      if (label && typed.value !== name) return show(status, notice("bad", UNCHANGED, "The name does not match."));
      send.disabled = back.disabled = true;
      const next = await this.#apply(change, basis, status);
      if (next === "retry") send.disabled = false;
      else send.remove();
      if (next === "preview" && openDialogs.has(this))
        await this.#preview(confirmation, ...status.childNodes).catch(({ message }) =>
          status.append(notice("bad", "There is no new preview", message)),
        );
      back.disabled = false;
    };
    const confirmation = h(
      "form",
      { class: "stack", submit },
      ...refusal,
      change.preview,
      label && field(label, typed),
    );
    confirmation.append(status, send, back);
    // The second half of a double click, or a repeated Enter, must not confirm.
    confirmation.addEventListener("click", (event) => event.detail > 1 && event.preventDefault());
    replaced.replaceWith(confirmation);
    if (refusal.length > 0) this.#dialog.scrollTo(0, 0);
    (label ? typed : back).focus({ preventScroll: true });
  }

  /**
   * Returns what may follow. Once anything may have been done, the preview cannot be used again.
   * @param {Change} change
   * @param {Basis} basis
   * @param {HTMLElement} status
   * @returns {Promise<"retry" | "preview" | "nothing">}
   */
  async #apply(change, basis, status) {
    const progress = h("div", "stack");
    const showProgress = (/** @type {string} */ text) =>
      show(progress, this.#titled(notice("info", "In progress", text)));
    const tally = new Tally(basis, showProgress, change.parts);
    showProgress("The brokers have not responded yet.");
    this.#progress = progress;
    status.replaceChildren(progress);
    try {
      await basis.verify();
      const { text, route } = await change.apply(tally);
      this.#progress = this.#warning = undefined;
      this.#finish(notice("good", "Done", text), route);
      return "nothing";
    } catch (error) {
      if (!(error instanceof ApiError || error instanceof InputError)) reportError(error);
      const outcome = tally.failure(/** @type {Error} */ (error), change.ifUnknown);
      const isUnchanged = tally.done.length + tally.unknown.length === 0;
      this.#progress = undefined;
      if (!isUnchanged) this.#warning = outcome;
      if (openDialogs.has(this)) status.appendChild(outcome).scrollIntoView({ block: "nearest" });
      else post(this.#titled(outcome));
      if (isUnchanged && error instanceof ApiError && error.isStale) return "preview";
      return isUnchanged ? "retry" : "nothing";
    } finally {
      progress.remove();
      this.#onEnd();
    }
  }

  /**
   * @param {HTMLElement} outcome
   * @param {string} [route]
   */
  #finish(outcome, route) {
    const isWatched = openDialogs.has(this);
    this.close();
    post(outcome);
    if (!route || !isWatched) return;
    arriving = outcome;
    if (route === location.hash) dispatchEvent(new Event("hashchange"));
    else location.hash = route;
  }
}

/**
 * @param {string} title
 * @param {Children} fields without any, the dialog begins with the preview
 * @param {(basis: Basis) => Promise<Change>} plan changes nothing, and throws if the change would be refused
 * @param {() => void} onEnd runs after every attempt, whatever its outcome
 */
export function openChange(title, fields, plan, onEnd = () => {}) {
  removeSuccesses();
  new ChangeDialog(title, fields, plan, onEnd);
}
