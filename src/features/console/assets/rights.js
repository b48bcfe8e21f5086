// SPDX-License-Identifier: Apache-2.0
// Whether the user's ACLs allow a change. The brokers decide in the end; this keeps the page from offering what they refuse.

import { ApiError, call, chunks } from "./api.js";

/**
 * @typedef {object} Right
 * @property {string} operation
 * @property {"topic" | "group" | "cluster"} type
 * @property {string} [name] without it, any resource of the type will do
 * @property {true} [orCluster] the same operation on the cluster is enough
 */

/** @type {Right} */
export const ALTER_CLUSTER = { operation: "Alter", type: "cluster" };

/**
 * @param {string} operation
 * @param {string} name
 * @returns {Right}
 */
export function onTopic(operation, name) {
  return { operation, type: "topic", name };
}

/**
 * @param {string} operation
 * @param {string} name
 * @returns {Right}
 */
export function onGroup(operation, name) {
  return { operation, type: "group", name };
}

/** @param {Right[]} rights */
export async function requireRights(...rights) {
  for (const some of chunks(rights, 500)) {
    const missing = some[(await call("Rights", { rights: some })).indexOf(false)];
    if (!missing) continue;
    const resource = missing.name === undefined ? missing.type : `${missing.type} ${missing.name}`;
    throw new ApiError(`Your ACLs do not allow ${missing.operation} on the ${resource}.`, true);
  }
}

/** @type {WeakMap<object, Map<string, {isAllowed?: boolean, known: Promise<boolean>}>>} for each visit of a page */
const cache = new WeakMap();

/**
 * The button, which stays hidden unless the user has the right. Nothing in a console that is read-only.
 * @template {HTMLElement} E
 * @param {import("./page.js").Page} page
 * @param {Right} right
 * @param {E} element
 * @returns {E | false}
 */
export function offer(page, right, element) {
  if (!page.session.mayWrite) return false;
  const rights = cache.get(page) ?? new Map();
  const key = JSON.stringify(right);
  const entry = rights.get(key) ?? {
    // If the right cannot be looked up, the preview tries again.
    known: requireRights(right).then(
      () => true,
      (error) => !error.isDenied,
    ),
  };
  cache.set(page, rights.set(key, entry));
  element.hidden = !entry.isAllowed;
  entry.known.then((/** @type {boolean} */ isAllowed) => {
    entry.isAllowed = isAllowed;
    element.hidden = !isAllowed;
  });
  return element;
}
