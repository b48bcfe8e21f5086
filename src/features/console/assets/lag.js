// SPDX-License-Identifier: Apache-2.0
// Loads groups with their members, committed offsets and lag.

import { ApiError, call, chunks, groupBy, keyOf } from "./api.js";
import { sum } from "./format.js";

/** @typedef {import("./api.js").Cluster} Cluster */
/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./api.js").TopicPartition} TopicPartition */
/** @typedef {{id: string, instanceId?: string, clientId: string, host: string, assigned: TopicPartition[], process?: string, tasks?: Message}} Member */
/** @typedef {{lag?: number, inFlight?: number, redeliveries?: number, waiting: (number | undefined)[], consumers: number, queue?: Backlog}} ShareProgress */
/** @typedef {TopicPartition & {group: string, due: number, notDue: number, unexamined: number, lateMs: number}} Backlog */
/** @typedef {TopicPartition & {committed?: number, end?: number, deleted?: number, retained?: number, isOffline?: boolean, lag?: number, seconds?: number, owner?: Member, share?: ShareProgress, heldBy?: OpenTransaction}} Position */
/** @typedef {{producerId: number, id?: string, seconds: number}} OpenTransaction only its coordinator knows its id */
/**
 * @typedef {object} Group
 * @property {string} id
 * @property {number} coordinator
 * @property {string} state
 * @property {string} type the protocol: classic, consumer, share or streams
 * @property {Message[]} [subtopologies] of a streams group
 * @property {string} [assignor]
 * @property {Member[]} [members]
 * @property {string[]} [causes] of the last rebalances, oldest first, as "time kind text"
 * @property {Position[]} [positions]
 */

/** @type {Record<string, string>} */
const DESCRIBE_CALLS = {
  consumer: "ConsumerGroupDescribe",
  share: "ShareGroupDescribe",
  streams: "StreamsGroupDescribe",
};
/** Each costs a broker one read, so a refresh looks up only so many. */
const MAX_LOOKUPS = 300;
const HELD_SECONDS = 2;
/** @type {Map<string, number>} the timestamp at a partition's offset */
const timestamps = new Map();
let clockOffset = 0;

/**
 * @param {Cluster} cluster
 * @returns {Promise<Group[]>}
 */
export async function listGroups(cluster) {
  return (await cluster.listOnAll("ListGroups", "__consumer_offsets")).flatMap(({ node, result }) =>
    result.groups.map((/** @type {Message} */ group) => ({
      id: group.groupId,
      coordinator: node,
      state: group.groupState,
      type: group.groupType.toLowerCase(),
    })),
  );
}

/**
 * The partitions in a classic consumer's assignment: a version, then arrays of topics and their partitions.
 * @param {string} base64
 */
function classicAssignment(base64) {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  const view = new DataView(bytes.buffer);
  /** @type {TopicPartition[]} */
  const assigned = [];
  try {
    for (let at = 6, topics = view.getInt32(2); topics > 0; --topics) {
      const end = at + 2 + view.getUint16(at);
      const topic = new TextDecoder().decode(bytes.subarray(at + 2, end));
      at = end + 4;
      for (let left = view.getInt32(end); left > 0; --left, at += 4)
        assigned.push({ topic, partition: view.getInt32(at) });
    }
  } catch {
    return []; // Any client chooses these bytes.
  }
  return assigned;
}

/**
 * @param {Message} subtopology
 * @returns {string[]}
 */
export function inputTopics({ sourceTopics, repartitionSourceTopics }) {
  return [...sourceTopics, ...repartitionSourceTopics.map((/** @type {Message} */ { name }) => name)];
}

/**
 * @param {Group} group
 * @param {Message} described by the describe call of its type
 */
function addMembers(group, described) {
  group.subtopologies = described.topology?.subtopologies;
  const inputs = new Map(group.subtopologies?.map((one) => [one.subtopologyId, inputTopics(one)]));
  const topicsOfTasks = (/** @type {Message} */ { subtopologyId, partitions }) =>
    (inputs.get(subtopologyId) ?? []).map((topicName) => ({ topicName, partitions }));
  /** @type {(member: Message) => TopicPartition[]} */
  const assigned = ({ assignment, memberAssignment }) => {
    if (!assignment) return described.protocolType === "consumer" ? classicAssignment(memberAssignment) : [];
    const topics = assignment.topicPartitions ?? assignment.activeTasks.flatMap(topicsOfTasks);
    return topics.flatMap((/** @type {Message} */ { topicName: topic, partitions }) =>
      partitions.map((/** @type {number} */ partition) => ({ topic, partition })),
    );
  };
  group.assignor = described.assignorName ?? described.protocolData;
  group.causes = described.rebalanceCauses ?? [];
  group.members = described.members.map((/** @type {Message} */ member) => ({
    id: member.memberId,
    instanceId: member.groupInstanceId ?? member.instanceId ?? undefined,
    clientId: member.clientId,
    host: member.clientHost.replace(/^\//, ""),
    assigned: assigned(member),
    process: member.processId,
    tasks: group.type === "streams" ? member.assignment : undefined,
  }));
}

/**
 * @param {Cluster} cluster
 * @param {number} node
 * @param {Group[]} groups
 */
async function describeOn(cluster, node, groups) {
  for (const [type, some] of groupBy(groups, (group) => group.type)) {
    const ids = some.map(({ id }) => id);
    const name = DESCRIBE_CALLS[type];
    const response = await cluster.on(node, name ?? "DescribeGroups", name ? { groupIds: ids } : { groups: ids });
    for (const group of some) {
      const described = find(group, response);
      if (described) addMembers(group, described);
    }
    await (type === "share" ? addShareOffsets : addCommittedOffsets)(cluster, node, some);
  }
}

/**
 * @param {Group} group
 * @param {Message | undefined} response
 */
function find(group, response) {
  return response?.groups.find((/** @type {Message} */ one) => one.groupId === group.id && !one.errorCode);
}

/**
 * Start offsets come from the coordinator, and what is being delivered from the partition leaders.
 * @param {Cluster} cluster
 * @param {number} node
 * @param {Group[]} groups
 */
async function addShareOffsets(cluster, node, groups) {
  const request = { groups: groups.map(({ id }) => ({ groupId: id, topics: null })) };
  const stored = await cluster.on(node, "DescribeShareGroupOffsets", request);
  const leaders = await cluster.onAll("DescribeShareGroupOffsets", { ...request, ottlaDelivery: true });
  /** @type {Backlog[]} an older coordinator does not know the call */
  const backlogs = await call("QueueBacklogs", { groups: groups.map(({ id }) => id) }, node).catch((error) => {
    if (!error.isUnsupported && !error.isDenied && !cluster.failures.has(node)) throw error;
    return [];
  });
  const queues = new Map(backlogs.map((one) => [`${keyOf(one)} ${one.group}`, one]));
  const known = (/** @type {number} */ value) => (value >= 0 ? value : undefined);
  for (const group of groups) {
    /** @type {(response: Message | undefined) => (Message & TopicPartition)[]} */
    const rows = (response) =>
      (find(group, response)?.topics ?? []).flatMap((/** @type {Message} */ { topicName: topic, partitions }) =>
        partitions.map((/** @type {Message} */ row) => ({ ...row, topic, partition: row.partitionIndex })),
      );
    const delivering = new Map(leaders.flatMap(({ result }) => rows(result)).map((row) => [keyOf(row), row]));
    const consumers = groupBy(group.members?.flatMap(({ assigned }) => assigned) ?? [], keyOf);
    group.positions = rows(stored).map((row) => {
      const live = delivering.get(keyOf(row)) ?? row;
      const { ottlaInFlight, ottlaRedeliveries } = live;
      // A leader learns of a reset only when a consumer fetches again.
      const { topic, partition, startOffset, lag } = consumers.has(keyOf(row)) ? live : row;
      const queue = queues.get(`${keyOf(row)} ${group.id}`);
      const share = {
        queue,
        lag: queue?.due ?? known(lag),
        inFlight: known(ottlaInFlight),
        redeliveries: known(ottlaRedeliveries),
        waiting: [live.ottlaWaitingRetry, live.ottlaWaitingDelay, live.ottlaWaitingKey].map(known),
        consumers: consumers.get(keyOf(row))?.length ?? 0,
      };
      return { topic, partition, committed: known(startOffset), share };
    });
  }
}

/**
 * @param {Cluster} cluster
 * @param {number} node
 * @param {Group[]} groups
 */
async function addCommittedOffsets(cluster, node, groups) {
  const offsets = await cluster.on(node, "OffsetFetch", {
    groups: groups.map(({ id }) => ({ groupId: id, topics: null })),
  });
  for (const group of groups) {
    const fetched = find(group, offsets);
    if (!fetched) continue;
    /** @type {Map<string, Position>} */
    const positions = new Map();
    for (const owner of group.members ?? [])
      for (const where of owner.assigned) positions.set(keyOf(where), { ...where, owner });
    for (const { name: topic, partitions } of fetched.topics) {
      for (const { partitionIndex: partition, committedOffset: committed } of partitions) {
        const key = keyOf({ topic, partition });
        if (committed >= 0) positions.set(key, { ...positions.get(key), topic, partition, committed });
      }
    }
    group.positions = [...positions.values()];
  }
}

/**
 * Adds members and committed offsets to the groups.
 * @param {Cluster} cluster
 * @param {Group[]} groups
 */
export async function describeGroups(cluster, groups) {
  const describing = [...groupBy(groups, ({ coordinator }) => coordinator)].map(async ([node, coordinated]) => {
    for (const some of chunks(coordinated, 100)) await describeOn(cluster, node, some);
  });
  await Promise.all(describing);
}

/**
 * Adds the other partitions of the groups' topics, so that a total can say that it leaves them out.
 * @param {Cluster} cluster
 * @param {Group[]} groups
 */
export async function addUncommitted(cluster, groups) {
  const topicsOf = (/** @type {Group} */ { positions = [] }) => [...new Set(positions.map(({ topic }) => topic))];
  const partitions = groupBy(await cluster.partitions([...new Set(groups.flatMap(topicsOf))]), ({ topic }) => topic);
  for (const group of groups) {
    const known = new Set(group.positions?.map(keyOf));
    for (const { topic, partition } of topicsOf(group).flatMap((one) => partitions.get(one) ?? []))
      if (!known.has(keyOf({ topic, partition }))) group.positions?.push({ topic, partition });
  }
}

/**
 * One group with its members and offsets. It throws if a part of that cannot be read.
 * @param {Cluster} cluster
 * @param {string} id
 */
export async function loadGroup(cluster, id) {
  const group = (await listGroups(cluster)).find((one) => one.id === id);
  if (group) await describeGroups(cluster, [group]);
  if (group?.members && group.positions) return group;
  if (group) throw new ApiError(`Broker ${group.coordinator}, the group's coordinator, has not described it.`);
  if (cluster.failures.size || cluster.failedCoordinators.size)
    throw new ApiError("The coordinators that respond do not know this group.");
  const hasGaps = await call("OfflineCoordinators");
  throw new ApiError(
    `This group does not exist, or ${hasGaps ? "its coordinator is offline" : "your ACLs do not allow describing it"}.`,
  );
}

/**
 * Names the transactions that hold these positions back. One that has just begun is normal, and is left out.
 * @param {Cluster} cluster
 * @param {Map<Position, {producerId: number, written: number}>} undecided the next record of each
 */
async function addOpenTransactions(cluster, undecided) {
  if (undecided.size === 0) return;
  const producers = new Set([...undecided.values()].map(({ producerId }) => producerId));
  /** @type {Map<number, Message>} */
  const known = new Map();
  const stateFilters = ["Ongoing", "PrepareCommit", "PrepareAbort"];
  for (const { node, result } of await cluster.onAll("ListTransactions", { stateFilters })) {
    /** @type {Message[]} */
    const open = result.transactionStates;
    const transactionalIds = open.filter((one) => producers.has(one.producerId)).map((one) => one.transactionalId);
    const described =
      transactionalIds.length > 0 ? await cluster.on(node, "DescribeTransactions", { transactionalIds }) : undefined;
    for (const one of described?.transactionStates ?? []) if (!one.errorCode) known.set(one.producerId, one);
  }
  for (const [position, { producerId, written }] of undecided) {
    const { transactionalId: id, transactionStartTimeMs: start = written } = known.get(producerId) ?? {};
    const seconds = (Date.now() + clockOffset - start) / 1000;
    if (start >= 0 && seconds >= HELD_SECONDS) position.heldBy = { producerId, id, seconds };
  }
}

/**
 * Adds the lag in records, and the age of the oldest record that is not consumed yet.
 * @param {Cluster} cluster
 * @param {Position[]} positions
 */
export async function measureLag(cluster, positions) {
  const partitions = await cluster.partitions([...new Set(positions.map(({ topic }) => topic))]);
  const leaders = new Map(partitions.map((partition) => [keyOf(partition), partition.leader]));
  const [starts, ends] = await Promise.all([cluster.offsets(partitions, -2), cluster.offsets(partitions, -1)]);
  for (const position of positions) {
    position.end = ends.get(keyOf(position));
    position.isOffline = position.end === undefined && leaders.has(keyOf(position));
    position.retained = (position.end ?? 0) - (starts.get(keyOf(position)) ?? position.end ?? 0);
    if (position.end === undefined || position.committed === undefined) continue;
    position.deleted = Math.max(0, (starts.get(keyOf(position)) ?? 0) - position.committed);
    position.lag = position.share
      ? position.share.lag
      : Math.max(0, position.end - position.committed - position.deleted);
  }
  if (timestamps.size > 100_000) timestamps.clear();
  const timeKey = (/** @type {Position} */ position) => `${keyOf(position)}@${position.committed}+${position.deleted}`;
  // A member without a commit may be waiting at the start of the log.
  const unread = (/** @type {Position} */ { lag, committed, owner, retained }) =>
    (committed === undefined && owner ? retained : lag) ?? 0;
  const nextOffset = (/** @type {Position} */ position) => position.committed ?? starts.get(keyOf(position)) ?? 0;
  const unknown = positions.filter(
    (position) => unread(position) && !position.share?.queue && !timestamps.has(timeKey(position)),
  );
  const largest = unknown.sort((a, b) => unread(b) - unread(a)).slice(0, MAX_LOOKUPS);
  /** @type {Parameters<typeof addOpenTransactions>[1]} */
  const undecided = new Map();
  /** @type {Map<string, number>} what can still change: Infinity while only markers and aborted records are unread */
  const provisional = new Map();
  const lookups = [...groupBy(largest, (position) => Number(leaders.get(keyOf(position))))].map(
    async ([leader, led]) => {
      const result = await cluster.on(leader, "Timestamps", {
        partitions: led.map((one) => ({ topic: one.topic, partition: one.partition, offset: nextOffset(one) })),
      });
      if (result) clockOffset = result.now - Date.now();
      led.forEach((position, at) => {
        const state = result?.states?.[at];
        if (state === "undecided" && result?.producerIds)
          undecided.set(position, { producerId: result.producerIds[at], written: result.timestamps[at] });
        if (state === "none") provisional.set(timeKey(position), Infinity);
        else if (result && result.timestamps[at] >= 0)
          (state === "undecided" ? provisional : timestamps).set(timeKey(position), result.timestamps[at]);
      });
    },
  );
  await Promise.all(lookups);
  const waiting = new Set([...undecided.keys()].map(keyOf));
  const stableEnds = await cluster.offsets(
    partitions.filter((one) => waiting.has(keyOf(one))),
    -1,
    true,
  );
  // A group that has read beyond the last stable offset does not wait for transactions.
  for (const position of undecided.keys())
    if (nextOffset(position) > (stableEnds.get(keyOf(position)) ?? -1)) undecided.delete(position);
  await addOpenTransactions(cluster, undecided);
  for (const position of positions) {
    const written = timestamps.get(timeKey(position)) ?? provisional.get(timeKey(position));
    if (position.share?.queue) position.seconds = position.share.queue.lateMs / 1000;
    else if (position.lag === 0) position.seconds = 0;
    else if (position.lag && written !== undefined)
      position.seconds = Math.max(0, (Date.now() + clockOffset - written) / 1000);
  }
}

/**
 * The total lag in records and the largest in seconds; undefined if no partition's is known. They leave out the
 * `offline` partitions, and the `uncommitted` ones, which hold `retained` records and have no offset.
 * @param {Position[]} positions
 */
export function totalLag(positions = []) {
  const known = (/** @type {"lag" | "seconds"} */ name) => positions.flatMap((position) => position[name] ?? []);
  const uncommitted = positions.filter(({ committed, retained }) => committed === undefined && retained);
  return {
    uncommitted: uncommitted.length,
    retained: sum(uncommitted.map(({ retained }) => retained ?? 0)),
    offline: positions.filter(({ isOffline }) => isOffline).length,
    records: known("lag").length ? known("lag").reduce((a, b) => a + b) : undefined,
    seconds: known("seconds").length ? known("seconds").reduce((a, b) => Math.max(a, b)) : undefined,
  };
}
