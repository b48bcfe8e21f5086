// SPDX-License-Identifier: Apache-2.0
// Page: one visit of a route. It refreshes its content until the user leaves, and shows what went wrong.
//
// Invariant: content whose refresh has failed or is overdue is gray, below a notice with its age and the cause. So a
// refresh throws if it cannot get its data, and never takes a failure for an empty result.

import { ApiError, Cluster, pendingCalls } from "./api.js";
import { h, link, show } from "./dom.js";
import { duration } from "./format.js";
import { InputError } from "./input.js";
import { notice } from "./widgets.js";

const REFRESH_MS = 5000;
/** A refresh that takes this much longer than the last one is overdue. */
const OVERDUE_MS = 3000;

/**
 * @typedef {object} Refresh
 * @property {number} interval
 * @property {Element[]} parts what it updates
 * @property {(isOld: boolean) => void} [onOld]
 * @property {() => void} runNow
 * @property {Outcome} outcome of the last run
 * @property {number} [runningSince]
 * @property {number} [loadedAt] when it last succeeded
 * @property {number} took how long that run took, up to REFRESH_MS
 * @property {boolean} isOld
 */
/** @typedef {{error?: Error, gaps: HTMLElement[]}} Outcome */

export class Page {
  element = h("div", "page");
  #age = h("div", "stack problems sticky");
  #problems = h("div", "stack problems");
  /** @type {Refresh[]} */
  #refreshes = [];
  isOpen = true;

  /** @param {import("./api.js").Session} session */
  constructor(session) {
    this.session = session;
    const timer = setInterval(() => (this.isOpen ? this.#drawState() : clearInterval(timer)), 1000);
  }

  /**
   * @param {string} title
   * @param {{parent?: [label: string, route: string], actions?: import("./dom.js").Children}} header
   * @param {(Node | false)[]} content
   */
  render(title, { parent, actions }, ...content) {
    document.title = `${title} · Ottla`;
    const heading = h("div", "heading", parent && h("div", "crumb", link(...parent)), h("h1", {}, title));
    this.element.replaceChildren(h("header", {}, heading, h("div", "actions", actions)), this.#age, this.#problems);
    this.element.append(...content.filter((node) => node !== false));
  }

  /**
   * Runs `load` now and then again and again while the page is visible. Returns a function that runs it at once.
   * @param {(cluster: Cluster) => Promise<unknown>} load
   * @param {number} interval in milliseconds
   * @param {{parts?: Element[], onOld?: Refresh["onOld"]}} options `parts` is what it updates, if not the whole page
   */
  poll(load, interval = REFRESH_MS, { parts = [this.element], onOld } = {}) {
    let wake = () => {};
    let isDue = false;
    const runNow = () => {
      isDue = true;
      wake();
    };
    /** @type {Refresh} */
    const refresh = { interval, parts, onOld, runNow, outcome: { gaps: [] }, took: 0, isOld: false };
    this.#refreshes.push(refresh);
    const loop = async () => {
      for (let isFirst = true; this.isOpen; isFirst = false) {
        isDue = false;
        const runs = isFirst || !document.hidden;
        if (runs) await this.#run(refresh, load);
        if (isDue) continue;
        const { error } = refresh.outcome;
        const mayPass = error instanceof ApiError && !error.isDenied;
        await new Promise((resolve) => {
          wake = () => resolve(undefined);
          setTimeout(wake, runs ? Math.min(interval, mayPass ? REFRESH_MS : interval) : 1000);
        });
      }
    };
    loop();
    return runNow;
  }

  /**
   * @param {Refresh} refresh
   * @param {(cluster: Cluster) => Promise<unknown>} load
   */
  async #run(refresh, load) {
    const [began, hadFailed] = [Date.now(), refresh.outcome.error !== undefined];
    refresh.runningSince = began;
    refresh.outcome = await outcomeOf(load);
    refresh.runningSince = undefined;
    if (!refresh.outcome.error) {
      refresh.loadedAt = Date.now();
      refresh.took = Math.min(Date.now() - began, REFRESH_MS);
    } else if (!hadFailed) {
      // The cause may affect the parts that are refreshed rarely, too.
      for (const other of this.#refreshes) if (other.interval > REFRESH_MS && !other.outcome.error) other.runNow();
    }
    this.element.classList.add("loaded");
    this.#drawState();
  }

  #drawState() {
    const now = Date.now();
    for (const refresh of this.#refreshes) {
      const { loadedAt, outcome, interval, took } = refresh;
      const isOld = loadedAt !== undefined && (Boolean(outcome.error) || now - loadedAt > interval + took + OVERDUE_MS);
      if (isOld === refresh.isOld) continue;
      refresh.isOld = isOld;
      refresh.onOld?.(isOld);
    }
    const old = this.#refreshes.filter(({ isOld }) => isOld);
    // A first load that hangs may have drawn some of its data already.
    const stuck = this.#refreshes.filter(
      ({ runningSince = now, loadedAt, isOld }) => now - runningSince > OVERDUE_MS && (isOld || loadedAt === undefined),
    );
    for (const part of this.#refreshes.flatMap(({ parts }) => parts)) {
      const isOld = [...old, ...stuck].some(({ parts }) => parts.includes(part));
      part.classList.toggle("old", isOld);
    }
    const { nodeId } = this.session;
    const causes = new Set(old.flatMap(({ outcome: { error } }) => (error ? explain(error, nodeId) : [])));
    if (stuck.length > 0) for (const cause of silentNodes(nodeId)) causes.add(cause);
    const text = [...causes].join(" ");
    const age = Math.max(...old.map(({ loadedAt = now }) => now - loadedAt));
    const banner =
      old.length > 0
        ? notice("warn", `The gray data is ${duration(age / 1000)} old`, text)
        : text !== "" && notice("info", "Still loading", text);
    if (banner) banner.ariaLive = "off"; // Its age changes every second.
    show(this.#age, banner);
    const notices = this.#refreshes.flatMap(({ outcome: { error, gaps } }) => [
      ...(error && !causes.has(explain(error, nodeId)) ? [errorNotice(error, nodeId)] : []),
      ...gaps.map((gap) => gap.cloneNode(true)),
    ]);
    show(this.#problems, [...new Map(notices.map((one) => [one.textContent, one])).values()]);
  }
}

/** @param {number | undefined} nodeId */
function servingNodeIsSilent(nodeId) {
  return `${nodeId === undefined ? "The node that serves this console" : `Node ${nodeId}, which serves this console,`} does not respond.`;
}

/**
 * Names the nodes that keep the page waiting.
 * @param {number} nodeId the one that serves the console
 */
function silentNodes(nodeId) {
  const slow = [...pendingCalls].filter(({ since }) => Date.now() - since > OVERDUE_MS - 1000);
  const nodes = new Set(slow.map(({ node }) => node ?? nodeId));
  return nodes.has(nodeId) ? [servingNodeIsSilent(nodeId)] : [...nodes].map((id) => `Broker ${id} does not respond.`);
}

/**
 * @param {Error} error
 * @param {number} [nodeId] the node that serves the console
 */
function explain(error, nodeId) {
  if (!(error instanceof ApiError)) return error.message;
  if (error.isNoResponse) return servingNodeIsSilent(nodeId);
  return error.node === undefined || error.isDenied ? error.message : `Broker ${error.node}: ${error.message}`;
}

/**
 * @param {Error} error
 * @param {number} [nodeId]
 */
function errorNotice(error, nodeId) {
  if (error instanceof InputError) return notice("warn", "Check your input", error.message);
  const isDenied = error instanceof ApiError && error.isDenied;
  return notice(isDenied ? "info" : "bad", isDenied ? "Not allowed" : "Cannot load this", explain(error, nodeId));
}

/**
 * @param {(cluster: Cluster) => Promise<unknown>} load
 * @returns {Promise<Outcome>}
 */
async function outcomeOf(load) {
  const cluster = new Cluster();
  let error;
  try {
    await load(cluster);
  } catch (thrown) {
    error = /** @type {Error} */ (thrown);
    if (!(error instanceof ApiError || error instanceof InputError)) reportError(error);
  }
  const stale = " If the overview shows no active controller, the leaders and replicas here are stale.";
  const gaps = [...cluster.failures].map(([node, why]) =>
    notice("warn", `The data of broker ${node} is missing`, why, stale),
  );
  const failed = [...cluster.failedCoordinators].join(", ");
  if (failed)
    gaps.push(notice("bad", "This list is incomplete", `The coordinator of ${failed} cannot load: see Health.`));
  return { error, gaps };
}

/**
 * Runs `load` once, and returns a notice for each problem.
 * @param {(cluster: Cluster) => Promise<unknown>} load
 * @param {number} [nodeId] the node that serves the console
 */
export async function attempt(load, nodeId) {
  const { error, gaps } = await outcomeOf(load);
  return error ? [errorNotice(error, nodeId), ...gaps] : gaps;
}
