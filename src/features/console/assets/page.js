// SPDX-License-Identifier: Apache-2.0
// Page: one visit of a route. It refreshes its content until the user leaves, and shows what went wrong.

import { ApiError, Cluster } from "./api.js";
import { h, link, show } from "./dom.js";
import { InputError } from "./input.js";
import { notice } from "./widgets.js";

const REFRESH_MS = 5000;

export class Page {
  element = h("div", "page");
  #problems = h("div", "stack");
  isOpen = true;

  /** @param {import("./api.js").Session} session */
  constructor(session) {
    this.session = session;
  }

  /**
   * @param {string} title
   * @param {{parent?: [label: string, route: string], actions?: import("./dom.js").Children}} header
   * @param {(Node | false)[]} content
   */
  render(title, { parent, actions }, ...content) {
    document.title = `${title} · Ottla`;
    const heading = h("div", "heading", parent && h("div", "crumb", link(...parent)), h("h1", {}, title));
    this.element.replaceChildren(h("header", {}, heading, h("div", "actions", actions)), this.#problems);
    this.element.append(...content.filter((node) => node !== false));
  }

  /**
   * Runs `load` now and then again and again while the page is visible. Returns a function that runs it at once.
   * @param {(cluster: Cluster) => Promise<unknown>} load
   * @param {number} interval in milliseconds
   */
  poll(load, interval = REFRESH_MS) {
    const problems = this.#problems.appendChild(h("div", "stack"));
    let wake = () => {};
    let isDue = false;
    const loop = async () => {
      for (let isFirst = true; this.isOpen; isFirst = false) {
        isDue = false;
        if (isFirst || !document.hidden) show(problems, await attempt(load));
        this.element.classList.add("loaded");
        if (isDue) continue;
        await new Promise((resolve) => {
          wake = () => resolve(undefined);
          setTimeout(wake, interval);
        });
      }
    };
    loop();
    return () => {
      isDue = true;
      wake();
    };
  }
}

/**
 * Runs `load`, and returns a notice for each problem.
 * @param {(cluster: Cluster) => Promise<unknown>} load
 */
export async function attempt(load) {
  const cluster = new Cluster();
  try {
    await load(cluster);
  } catch (error) {
    if (error instanceof InputError) return [notice("warn", "Check your input", error.message)];
    if (!(error instanceof ApiError)) reportError(error);
    const isDenied = error instanceof ApiError && error.isDenied;
    return [
      notice(
        isDenied ? "info" : "bad",
        isDenied ? "Not allowed" : "Cannot load this",
        /** @type {Error} */ (error).message,
      ),
    ];
  }
  const stale = " Without an active controller, the leaders and replicas shown here are stale: see the overview.";
  const missing = [...cluster.failures].map(([node, why]) =>
    notice("warn", `The data of broker ${node} is missing`, why, stale),
  );
  if (cluster.failedCoordinators.size === 0) return missing;
  const failed = [...cluster.failedCoordinators].join(", ");
  return [
    ...missing,
    notice("bad", "This list is incomplete", `The coordinator of ${failed} cannot load: see Health.`),
  ];
}
