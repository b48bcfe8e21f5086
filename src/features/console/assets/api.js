// SPDX-License-Identifier: Apache-2.0
// The node's API, and the questions that several brokers have to be asked. Kafka's messages keep their field names.

import { capitalized } from "./format.js";

/** @typedef {Record<string, any>} Message */
/**
 * @typedef {object} Session
 * @property {string} version
 * @property {number} nodeId of the node that serves the console
 * @property {string} user empty without a login
 * @property {string} certificateUser that of the browser's client certificate, which counts only without a token
 * @property {boolean} needsLogin
 * @property {boolean} passwordLogin
 * @property {boolean} tokenLogin
 * @property {boolean} mayWrite
 */
/** @typedef {{topic: string, partition: number}} TopicPartition */

const TOKEN = "ottla.session";
const TIMEOUT_MS = 15_000;
const MAX_BODY_BYTES = 256 * 1024;

/** @type {Record<number, string>} */
const ERRORS = {
  1: "The offset is outside the log.",
  3: "The topic or partition does not exist.",
  6: "The partition has a new leader. Try again.",
  7: "The request timed out, and may still take effect.",
  14: "The coordinator is still loading.",
  15: "The coordinator is not available.",
  16: "The group has a new coordinator. Try again.",
  19: "The partition has fewer in-sync replicas than min.insync.replicas.",
  25: "The group still has members.",
  29: "Your ACLs do not allow this on the topic.",
  30: "Your ACLs do not allow this on the group.",
  31: "Your ACLs do not allow this on the cluster.",
  53: "Your ACLs do not allow this on the transactional id.",
  68: "The group still has members.",
  69: "The group does not exist.",
};

/** A broker may have made a change although it responds with one of these. */
const UNCERTAIN_ERRORS = new Set([
  "UNKNOWN_SERVER_ERROR",
  "REQUEST_TIMED_OUT",
  "NETWORK_EXCEPTION",
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "NOT_LEADER_OR_FOLLOWER",
  "KAFKA_STORAGE_ERROR",
  "NOT_CONTROLLER",
  "NOT_COORDINATOR",
  "COORDINATOR_NOT_AVAILABLE",
]);

/** @type {string[]} by code, as the node has them */
let errorNames = [];
/** @type {string | null} that of the user whom this tab shows, whatever another tab has stored since */
let token = null;
/** The node refuses a call that it would run as anybody else. */
let shownUser = "";

/** @param {string} text */
function base64(text) {
  return btoa(String.fromCharCode(...new TextEncoder().encode(text)));
}

/** @param {string | undefined} name of an error; those that Kafka lacks are failures of a connection */
function isUncertain(name = "") {
  return UNCERTAIN_ERRORS.has(name) || !errorNames.includes(name);
}

/** @param {number} code */
function describeError(code) {
  if (code === 17) return "A topic's name has 1 to 249 letters, digits, dots, underscores and hyphens";
  return `The broker responded with ${errorNames[code] ?? "an unexpected error"} (${code})`;
}

export class ApiError extends Error {
  /** The node that serves the console has sent no whole response. */
  isNoResponse = false;
  /** If the call was a change, that may have been made. */
  isUncertain = false;
  /** The broker runs a version that lacks the call. */
  isUnsupported = false;
  /** The broker has found something other than the preview did. */
  isStale = false;
  /** @type {number | undefined} the broker that was to run the call */
  node;

  /**
   * @param {string} message
   * @param {boolean} isDenied
   */
  constructor(message, isDenied = false) {
    super(capitalized(message) + (/[.?]$/.test(message) ? "" : "."));
    this.isDenied = isDenied;
  }
}

/** @param {Message} part of a Kafka response */
export function errorOf({ errorCode, errorMessage }) {
  if (!errorCode) return undefined;
  const isDenied = [29, 30, 31, 53].includes(errorCode);
  const error = new ApiError(ERRORS[errorCode] ?? (errorMessage || describeError(errorCode)), isDenied);
  return Object.assign(error, { isUncertain: isUncertain(errorNames[errorCode]) });
}

/**
 * Throws if a part of a Kafka response has an error.
 * @param {Message} part
 */
export function checked(part) {
  const error = errorOf(part);
  if (error) throw error;
  return part;
}

/**
 * @param {string} path
 * @param {object} body
 * @param {string} [credentials] an Authorization header instead of the session's
 * @returns {Promise<any>}
 */
async function post(path, body, credentials) {
  const authorization = credentials ?? (token && `Bearer ${token}`);
  const json = new TextEncoder().encode(JSON.stringify(body));
  if (json.length > MAX_BODY_BYTES) throw new ApiError("The request is larger than the console's limit of 256 KiB.");
  const noResponse = () => {
    const error = new ApiError("The node that serves this console does not respond.");
    throw Object.assign(error, { isNoResponse: true, isUncertain: true });
  };
  const response = await fetch(`api/${path}`, {
    method: "POST",
    headers: {
      "Content-Type": "application/json",
      ...(authorization && { Authorization: authorization }),
      ...(shownUser && { "Ottla-User": base64(shownUser) }),
    },
    body: json,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(noResponse);
  if (response.ok) return response.json().catch(noResponse);
  if (response.status === 502 || response.status === 504) noResponse(); // Only a proxy sends these.
  const isJson = response.headers.get("Content-Type") === "application/json";
  const failure = await (isJson ? response.json() : response.text().then((message) => ({ message }))).catch(noResponse);
  if (response.status === 401 && !credentials) {
    dispatchEvent(new Event("session-ended"));
    throw new ApiError("Your session has ended.");
  }
  const error = new ApiError(failure.message.trim(), response.status === 403);
  error.isUnsupported = failure.error === "UNSUPPORTED_VERSION";
  error.isStale = ["INCONSISTENT_TOPIC_ID", "INVALID_UPDATE_VERSION"].includes(failure.error);
  throw Object.assign(error, { isUncertain: response.status >= 500 && isUncertain(failure.error) });
}

/** @returns {Promise<Session>} */
export async function loadSession() {
  token = localStorage.getItem(TOKEN);
  const session = await post("session", {});
  errorNames = session.errorNames;
  shownUser = session.user;
  return session;
}

/** @param {{user: string, password: string} | {token: string}} given */
export async function logIn(given) {
  // Basic cannot carry a name with a colon.
  const credentials =
    "token" in given ? `Bearer ${given.token}` : `Ottla-Password ${base64(given.user)} ${base64(given.password)}`;
  localStorage.setItem(TOKEN, (await post("login", {}, credentials)).token);
}

export async function logOut() {
  await post("logout", {}).finally(() => localStorage.removeItem(TOKEN));
}

export function currentToken() {
  return token;
}

/** @param {() => void} listener runs when another tab logs in or out */
export function onOtherLogin(listener) {
  addEventListener("storage", () => localStorage.getItem(TOKEN) !== token && listener());
}

/** @type {Set<{node: number | undefined, since: number}>} the calls that have not ended */
export const pendingCalls = new Set();

/**
 * @param {string} name
 * @param {object} params
 * @param {number} [node] the broker that runs it; by default the node of this console
 */
export async function call(name, params = {}, node = undefined) {
  const pending = { node, since: Date.now() };
  pendingCalls.add(pending);
  try {
    return await post(`calls/${name}${node === undefined ? "" : `?node=${node}`}`, params);
  } catch (error) {
    throw Object.assign(/** @type {ApiError} */ (error), { node });
  } finally {
    pendingCalls.delete(pending);
  }
}

/**
 * Catches the failure of a check that a broker with an older version lacks.
 * @param {ApiError} error
 */
export function unlessUnsupported(error) {
  if (!error.isUnsupported) throw error;
  return undefined;
}

/**
 * @template T
 * @param {T[]} items
 * @param {number} size
 */
export function chunks(items, size) {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, at) => items.slice(at * size, (at + 1) * size));
}

/**
 * @template T, K
 * @param {Iterable<T>} items
 * @param {(item: T) => K} keyOf
 */
export function groupBy(items, keyOf) {
  /** @type {Map<K, T[]>} */
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return groups;
}

/**
 * The `topics` of a Kafka request.
 * @template {TopicPartition} P
 * @param {P[]} partitions
 * @param {(partition: P) => object} fields
 */
export function byTopic(partitions, fields) {
  return [...groupBy(partitions, ({ topic }) => topic)].map(([name, named]) => ({
    name,
    partitions: named.map((one) => ({ partitionIndex: one.partition, ...fields(one) })),
  }));
}

/**
 * @param {Message} topic of a Metadata response
 * @returns {(TopicPartition & {leader: number, epoch: number, replicas: number[], isr: number[]})[]}
 */
export function partitionsOf({ name, partitions }) {
  return partitions.map((/** @type {Message} */ { partitionIndex, leaderId, leaderEpoch, replicaNodes, isrNodes }) => ({
    topic: name,
    partition: partitionIndex,
    leader: leaderId,
    epoch: leaderEpoch,
    replicas: replicaNodes,
    isr: isrNodes,
  }));
}

/** Collects the brokers that did not respond during one refresh, so that a page can say what it lacks. */
export class Cluster {
  /** @type {Map<number, string>} */
  failures = new Map();
  /** @type {Set<string>} the partitions whose coordinator cannot load */
  failedCoordinators = new Set();
  /** @type {Promise<number[]> | undefined} */
  #live;

  /**
   * A call on one broker; undefined if that broker fails. It throws if the node that serves the console does.
   * @param {number} node
   * @param {string} name
   * @param {object} params
   */
  async on(node, name, params = {}) {
    if (this.failures.has(node)) return undefined;
    try {
      return checked(await call(name, params, node));
    } catch (error) {
      if (/** @type {ApiError} */ (error).isNoResponse) throw error;
      this.failures.set(node, /** @type {Error} */ (error).message);
      return undefined;
    }
  }

  /**
   * The same call on every broker that is not fenced.
   * @param {string} name
   * @param {object} params
   * @returns {Promise<{node: number, result: any}[]>}
   */
  async onAll(name, params = {}) {
    this.#live ??= call("Metadata", { topics: [] }).then(({ brokers }) =>
      brokers.map((/** @type {Message} */ broker) => broker.nodeId),
    );
    const calls = (await this.#live).map(async (node) => ({ node, result: await this.on(node, name, params) }));
    return (await Promise.all(calls)).filter(({ result }) => result !== undefined);
  }

  /**
   * ListGroups or ListTransactions on every broker.
   * @param {string} name
   * @param {string} topic in which those coordinators keep their state
   */
  async listOnAll(name, topic) {
    const lists = await this.onAll(name);
    for (const { result } of lists)
      for (const index of result.ottlaFailedPartitions ?? []) this.failedCoordinators.add(`${topic}-${index}`);
    return lists;
  }

  /**
   * The partitions of these topics. Topics that are unknown or hidden are left out.
   * @param {string[]} topics
   * @returns {Promise<ReturnType<typeof partitionsOf>>}
   */
  async partitions(topics) {
    const found = [];
    for (const names of chunks(topics, 500))
      found.push(...(await call("Metadata", { topics: names.map((name) => ({ name })) })).topics);
    return found.flatMap(partitionsOf);
  }

  /**
   * ListOffsets at each partition's leader, by `keyOf`. With `currentLeaderEpoch`, no leader of another epoch responds.
   * @param {(TopicPartition & {leader: number, currentLeaderEpoch?: number})[]} partitions
   * @param {number} timestamp -1 for the end, -2 for the start
   * @param {boolean} isCommitted
   */
  async offsets(partitions, timestamp, isCommitted = false) {
    /** @type {Map<string, number>} */
    const offsets = new Map();
    const byLeader = [...groupBy(partitions, ({ leader }) => leader)].filter(([leader]) => leader >= 0);
    const reads = byLeader.map(async ([leader, led]) => {
      for (const some of chunks(led, 600)) {
        const topics = byTopic(some, ({ currentLeaderEpoch }) => ({ timestamp, currentLeaderEpoch }));
        const request = { replicaId: -1, isolationLevel: Number(isCommitted), topics };
        for (const topic of (await this.on(leader, "ListOffsets", request))?.topics ?? []) {
          for (const { partitionIndex, errorCode, offset } of topic.partitions) {
            if (!errorCode) offsets.set(keyOf({ topic: topic.name, partition: partitionIndex }), offset);
          }
        }
      }
    });
    await Promise.all(reads);
    return offsets;
  }
}

/** @param {TopicPartition} where */
export function keyOf({ topic, partition }) {
  return `${topic}-${partition}`;
}
